"""Request bodies that overflow the stack of a JSON parser without limits, or take it quadratic time."""

# The second key makes an ordered object copy the first value.
DEEP = '{"a":' + "[" * 400_000 + "]" * 400_000 + ',"b":1}'
WIDE = "{" + ",".join(f'"{number}":0' for number in range(800_000)) + "}"
JSON_TYPE = {"Content-Type": "application/json"}
