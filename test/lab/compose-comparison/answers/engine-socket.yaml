start:
  app:
    engine socket: yes
