crash:
  app:
    arguments: "[run][remember my_db]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by database with: its own address
    is seen by db-host with: its own address
    is seen by linked with: its own address
    is seen by my_db with: its own address
    is seen by proxy with: its own address
    is seen by the remembered address with: its own address
    is seen by the-db with: its own address
    reaches database: my-db
    reaches db-host: my-db
    reaches linked: my-db
    reaches my_db: my-db
    reaches proxy: proxy
    reaches the remembered address: my-db
    reaches the-db: my-db
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  broker:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by guest with: its own address
    reaches @proxy: nobody
    reaches app: nobody
    reaches guest: guest
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  my-db:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    host name: db-host
    is seen by LAN.254 with: null
    is seen by app with: its own address
    reaches @proxy: nobody
    reaches LAN.254: nobody
    reaches app: app
    reaches proxy: nobody
    text /data/left: left;
    text /tmp/left: left;
    variable EDITION: "1"
    variable HOSTNAME: db-host
  proxy:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by APP with: its own address
    is seen by app with: its own address
    is seen by app.front with: its own address
    is seen by networks-app-1 with: its own address
    reaches @my-db: nobody
    reaches APP: app
    reaches app: app
    reaches app.front: app
    reaches broker: nobody
    reaches my_db: nobody
    reaches networks-app-1: app
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
reboot:
  app:
    arguments: "[run][remember my_db]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by database with: its own address
    is seen by db-host with: its own address
    is seen by linked with: its own address
    is seen by my_db with: its own address
    is seen by proxy with: its own address
    is seen by the remembered address with: its own address
    is seen by the-db with: its own address
    reaches database: my-db
    reaches db-host: my-db
    reaches linked: my-db
    reaches my_db: my-db
    reaches proxy: proxy
    reaches the remembered address: my-db
    reaches the-db: my-db
    text /data/left: left;
    text /tmp/left: left;
  broker:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by guest with: its own address
    reaches @proxy: nobody
    reaches app: nobody
    reaches guest: guest
    text /data/left: left;
    text /tmp/left: left;
  my-db:
    host name: db-host
    is seen by LAN.254 with: null
    is seen by app with: its own address
    reaches @proxy: nobody
    reaches LAN.254: nobody
    reaches app: app
    reaches proxy: nobody
    variable EDITION: "2"
    variable HOSTNAME: db-host
  proxy:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by APP with: its own address
    is seen by app with: its own address
    is seen by app.front with: its own address
    is seen by networks-app-1 with: its own address
    reaches @my-db: nobody
    reaches APP: app
    reaches app: app
    reaches app.front: app
    reaches broker: nobody
    reaches my_db: nobody
    reaches networks-app-1: app
    text /data/left: left;
    text /tmp/left: left;
second apply:
  app:
    arguments: "[run][remember my_db]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by database with: its own address
    is seen by db-host with: its own address
    is seen by linked with: its own address
    is seen by my_db with: its own address
    is seen by proxy with: its own address
    is seen by the remembered address with: its own address
    is seen by the-db with: its own address
    reaches database: my-db
    reaches db-host: my-db
    reaches linked: my-db
    reaches my_db: my-db
    reaches proxy: proxy
    reaches the remembered address: my-db
    reaches the-db: my-db
    text /data/left: left;
    text /tmp/left: left;
  broker:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by guest with: its own address
    reaches @proxy: nobody
    reaches app: nobody
    reaches guest: guest
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  my-db:
    host name: db-host
    is seen by LAN.254 with: null
    is seen by app with: its own address
    reaches @proxy: nobody
    reaches LAN.254: nobody
    reaches app: app
    reaches proxy: nobody
    variable EDITION: "2"
    variable HOSTNAME: db-host
  proxy:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by APP with: its own address
    is seen by app with: its own address
    is seen by app.front with: its own address
    is seen by networks-app-1 with: its own address
    reaches @my-db: nobody
    reaches APP: app
    reaches app: app
    reaches app.front: app
    reaches broker: nobody
    reaches my_db: nobody
    reaches networks-app-1: app
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
start:
  app:
    arguments: "[run][remember my_db]"
    is seen by database with: its own address
    is seen by db-host with: its own address
    is seen by linked with: its own address
    is seen by my_db with: its own address
    is seen by proxy with: its own address
    is seen by the remembered address with: its own address
    is seen by the-db with: its own address
    reaches database: my-db
    reaches db-host: my-db
    reaches linked: my-db
    reaches my_db: my-db
    reaches proxy: proxy
    reaches the remembered address: my-db
    reaches the-db: my-db
  broker:
    is seen by guest with: its own address
    reaches @proxy: nobody
    reaches app: nobody
    reaches guest: guest
  my-db:
    host name: db-host
    is seen by LAN.254 with: null
    is seen by app with: its own address
    reaches @proxy: nobody
    reaches LAN.254: nobody
    reaches app: app
    reaches proxy: nobody
    variable EDITION: "1"
    variable HOSTNAME: db-host
  proxy:
    is seen by APP with: its own address
    is seen by app with: its own address
    is seen by app.front with: its own address
    is seen by networks-app-1 with: its own address
    reaches @my-db: nobody
    reaches APP: app
    reaches app: app
    reaches app.front: app
    reaches broker: nobody
    reaches my_db: nobody
    reaches networks-app-1: app
