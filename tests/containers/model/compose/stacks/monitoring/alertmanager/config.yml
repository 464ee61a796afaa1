route:
  receiver: nobody
