# Every form of a variable. SET is `value`, EMPTY is there but empty, and UNSET is not.
services:
  forms:
    image: busybox:${TAG:-latest}
    command: ["$$HOME", "$SET/bin", "$5", "100$"]
    environment:
      BARE: $SET
      BRACED: ${SET}
      UNSET: "<$UNSET>"
      AGAIN: "<${UNSET}>"
      DASH_SET: ${SET-default}
      DASH_EMPTY: "<${EMPTY-default}>"
      DASH_UNSET: ${UNSET-default}
      COLON_DASH_SET: ${SET:-default}
      COLON_DASH_EMPTY: ${EMPTY:-default}
      COLON_DASH_UNSET: ${UNSET:-default}
      ASK_SET: ${SET?must be there}
      ASK_EMPTY: "<${EMPTY?must be there}>"
      COLON_ASK_SET: ${SET:?must be there}
      PLUS_SET: ${SET+other}
      PLUS_EMPTY: "<${EMPTY+other}>"
      PLUS_UNSET: "<${UNSET+other}>"
      COLON_PLUS_SET: ${SET:+other}
      COLON_PLUS_EMPTY: "<${EMPTY:+other}>"
      NESTED: ${UNSET:-${EMPTY:-${SET}}}
      BRACES: '${UNSET:-{"json": {}}}'
      ESCAPED: $${SET}
      GIVEN: ${GIVEN}
      SINGLE: '$SET'
    # What a variable comes to is text, and no YAML.
    labels:
      yaml: ${YAML}
      number: ${NUMBER}
    deploy:
      replicas: ${NUMBER}
    ports:
      - ${NUMBER}80:80
    privileged: ${TRUTH}
x-unused: ${NOT_LOOKED_AT}
