services:
  db:
    image: busybox
    volumes: ["drive:shared/db:/db"]
  reader:
    image: busybox
    volumes_from: ["db:ro"]
  writer:
    image: busybox
    volumes_from: [db]
  plain:
    image: busybox
  wrong:
    image: busybox
    volumes_from: [plain, missing, "container:outside", "db:rx"]
  text:
    image: busybox
    volumes_from: db
  circle:
    image: busybox
    volumes_from: [circle]
