apiVersion: 1
