"""An image with many small files at its volume's path, as PHP and Node applications have."""
from drive_cluster import shell_service
from program_images import image

IMAGE = "test/many-files"


def import_many_files(hosts, folder, count):
    with image(hosts, folder, IMAGE) as root:
        for number in range(count):
            (root / f"html/{number // 50}").mkdir(parents=True, exist_ok=True)
            (root / f"html/{number // 50}/{number}.php").write_text(f"{number}\n" * 100)


def many_files_service(path, on):
    return shell_service("find /html -type f | wc -l; sleep 1d & wait", f"drive:ceph/{path}:/html", on=on, image=IMAGE)
