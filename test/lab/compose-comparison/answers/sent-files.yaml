second apply:
  app:
    file /conf-keys: 0:0 drwxr-xr-x
    file /conf-keys/key: 0:0 -rw-------
    file /conf-single: 0:0 -rw-r--r--
    file /data-conf: 1000:1000 drwxr-xr-x
    file /data-conf/left: 0:0 -rw-r--r--
    file /data-conf/script: 1000:1000 -rwxr-xr-x
    file /data-conf/settings: 1000:1000 -rw-r--r--
    file /data-created: 0:0 drwxr-xr-x
    file /data-created/left: 0:0 -rw-r--r--
    mount /conf-keys: ro
    mount /conf-single: rw
    mount /data-conf: rw
    mount /data-created: rw
    text /conf-keys/key: key;
    text /conf-single: single;
    text /data-conf/left: left;
    text /data-conf/script: echo script;
    text /data-conf/settings: settings;
    text /data-created/left: left;
    variable EDITION: "2"
  board:
    is seen by 127.0.0.1:8091 with: its own address
    reaches 127.0.0.1:8091: app
    state: outside
  lan:
    is seen by LAN.1:8091 with: its own address
    reaches LAN.1:8091: app
    state: outside
start:
  app:
    file /conf-keys: 0:0 drwxr-xr-x
    file /conf-keys/key: 0:0 -rw-------
    file /conf-single: 0:0 -rw-r--r--
    file /data-conf: 1000:1000 drwxr-xr-x
    file /data-conf/script: 1000:1000 -rwxr-xr-x
    file /data-conf/settings: 1000:1000 -rw-r--r--
    file /data-created: 0:0 drwxr-xr-x
    mount /conf-keys: ro
    mount /conf-single: rw
    mount /data-conf: rw
    mount /data-created: rw
    text /conf-keys/key: key;
    text /conf-single: single;
    text /data-conf/script: echo script;
    text /data-conf/settings: settings;
    variable EDITION: "1"
  board:
    is seen by 127.0.0.1:8091 with: its own address
    reaches 127.0.0.1:8091: app
    state: outside
  lan:
    is seen by LAN.1:8091 with: its own address
    reaches LAN.1:8091: app
    state: outside
