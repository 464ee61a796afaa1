services:
  a:
    image: busybox
    environment:
      REQUIRED: ${UNSET:?say which one}
      ALSO: ${UNSET?}
      EMPTY: ${EMPTY:?}
      OPEN: ${UNSET
      ODD: ${UNSET:x}
      SPACE: ${ UNSET }
      SLASH: ${UNSET/a/b}
      NOTHING: ${}
      COLON: "${UNSET:}"
