name: Home
