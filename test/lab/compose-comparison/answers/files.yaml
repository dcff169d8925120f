crash:
  binds:
    file /conf: 1000:1000 drwxr-x---
    file /conf-inline: 999:999 -r--r-----
    file /conf-single: 1000:1000 -rw-rw-r--
    file /conf-variable: 0:0 -r--r--r--
    file /conf/script: 1000:1000 -rwxr-x---
    file /conf/settings: 0:0 -rw-r--r--
    file /data-created: 0:0 drwxr-xr-x
    file /data-created/left: 0:0 -rw-r--r--
    file /data-keys: 0:0 drwxr-xr-x
    file /data-keys/key: 1000:1000 -rw-------
    file /data-keys/left: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/key: 1000:1000 -rw-------
    file /run/secrets/renamed: 999:999 -r--------
    file /tmp/left: 0:0 -rw-r--r--
    mount /conf: ro
    mount /conf-single: rw
    mount /data-created: rw
    mount /data-keys: rw propagated
    mount /run/secrets/key: ro
    state: still runs
    text /conf-inline: edition 1;
    text /conf-single: single;
    text /conf-variable: 1;
    text /conf/script: echo script;
    text /conf/settings: settings;
    text /data-created/left: left;
    text /data-keys/key: key;
    text /data-keys/left: left;
    text /data/left: left;
    text /run/secrets/key: key;
    text /run/secrets/renamed: 1;
    text /tmp/left: left;
    variable EDITION: "1"
  empty:
    CapEff: "00000000"
    file /data: 0:0 drwxr-xr-x
    file /data-fresh: 0:0 drwxr-xr-x
    file /data/seed: null
    file /tmp/left: 999:999 -rw-r--r--
    groups: 999 1500
    mount /data: rw
    mount /data-fresh: rw
    state: still runs
    text /data/seed: null
    text /tmp/left: left;
    user: 999:999
    variable EDITION: "1"
    variable HOME: /data
  store:
    CapEff: "00000000"
    file /data/left: 999:999 -rw-r--r--
    file /tmp/left: 999:999 -rw-r--r--
    groups: 999 1500
    mount /data: rw
    text /data/left: left;
    text /tmp/left: left;
    user: 999:999
    variable EDITION: "1"
    variable HOME: /data
    working folder: /data
  volumes:
    file /data-anonymous: 0:0 drwxr-xr-x
    file /data-anonymous/left: 0:0 -rw-r--r--
    file /data-driver: 999:0 drwxrwxrwt
    file /data-memory: 0:0 drwxrwx---
    file /data-part: 0:0 drwxr-xr-x
    file /data-part/file: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /data: rw
    mount /data-anonymous: rw
    mount /data-driver: rw memory size=2048k
    mount /data-memory: rw noexec memory size=2048k
    mount /data-part: ro
    text /data-anonymous/left: left;
    text /data-part/file: inner;
    text /data/left: left;
    text /tmp/left: left;
    variable EDITION: "1"
reboot:
  binds:
    file /conf: 1000:1000 drwxr-x---
    file /conf-inline: 999:999 -r--r-----
    file /conf-single: 1000:1000 -rw-rw-r--
    file /conf-variable: 0:0 -r--r--r--
    file /conf/script: 1000:1000 -rwxr-x---
    file /conf/settings: 0:0 -rw-r--r--
    file /data-created: 0:0 drwxr-xr-x
    file /data-created/left: 0:0 -rw-r--r--
    file /data-keys: 0:0 drwxr-xr-x
    file /data-keys/key: 1000:1000 -rw-------
    file /data-keys/left: 0:0 -rw-r--r--
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/key: 1000:1000 -rw-------
    file /run/secrets/renamed: 999:999 -r--------
    mount /conf: ro
    mount /conf-single: rw
    mount /data-created: rw
    mount /data-keys: rw propagated
    mount /run/secrets/key: ro
    text /conf-inline: edition 2;
    text /conf-single: single;
    text /conf-variable: 2;
    text /conf/script: echo script;
    text /conf/settings: settings;
    text /data-created/left: left;
    text /data-keys/key: key;
    text /data-keys/left: left;
    text /run/secrets/key: key;
    text /run/secrets/renamed: 2;
    variable EDITION: "2"
  empty:
    CapEff: "00000000"
    file /data: 0:0 drwxr-xr-x
    file /data-fresh: 0:0 drwxr-xr-x
    file /data/seed: null
    groups: 999 1500
    mount /data: rw
    mount /data-fresh: rw
    text /data/seed: null
    user: 999:999
    variable EDITION: "2"
    variable HOME: /data
  store:
    CapEff: "00000000"
    file /data/left: 999:999 -rw-r--r--
    groups: 999 1500
    mount /data: rw
    text /data/left: left;
    user: 999:999
    variable EDITION: "2"
    variable HOME: /data
    working folder: /data
  volumes:
    file /data-anonymous: 0:0 drwxr-xr-x
    file /data-anonymous/left: 0:0 -rw-r--r--
    file /data-driver: 999:0 drwxrwxrwt
    file /data-memory: 0:0 drwxrwx---
    file /data-part: 0:0 drwxr-xr-x
    file /data-part/file: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    mount /data: rw
    mount /data-anonymous: rw
    mount /data-driver: rw memory size=2048k
    mount /data-memory: rw noexec memory size=2048k
    mount /data-part: ro
    text /data-anonymous/left: left;
    text /data-part/file: inner;
    text /data/left: left;
    variable EDITION: "2"
second apply:
  binds:
    file /conf: 1000:1000 drwxr-x---
    file /conf-inline: 999:999 -r--r-----
    file /conf-single: 1000:1000 -rw-rw-r--
    file /conf-variable: 0:0 -r--r--r--
    file /conf/script: 1000:1000 -rwxr-x---
    file /conf/settings: 0:0 -rw-r--r--
    file /data-created: 0:0 drwxr-xr-x
    file /data-created/left: 0:0 -rw-r--r--
    file /data-keys: 0:0 drwxr-xr-x
    file /data-keys/key: 1000:1000 -rw-------
    file /data-keys/left: 0:0 -rw-r--r--
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/key: 1000:1000 -rw-------
    file /run/secrets/renamed: 999:999 -r--------
    mount /conf: ro
    mount /conf-single: rw
    mount /data-created: rw
    mount /data-keys: rw propagated
    mount /run/secrets/key: ro
    text /conf-inline: edition 2;
    text /conf-single: single;
    text /conf-variable: 2;
    text /conf/script: echo script;
    text /conf/settings: settings;
    text /data-created/left: left;
    text /data-keys/key: key;
    text /data-keys/left: left;
    text /run/secrets/key: key;
    text /run/secrets/renamed: 2;
    variable EDITION: "2"
  empty:
    CapEff: "00000000"
    file /data: 0:0 drwxr-xr-x
    file /data-fresh: 0:0 drwxr-xr-x
    file /data/seed: null
    groups: 999 1500
    mount /data: rw
    mount /data-fresh: rw
    text /data/seed: null
    user: 999:999
    variable EDITION: "2"
    variable HOME: /data
  store:
    CapEff: "00000000"
    file /data/left: 999:999 -rw-r--r--
    groups: 999 1500
    mount /data: rw
    text /data/left: left;
    user: 999:999
    variable EDITION: "2"
    variable HOME: /data
    working folder: /data
  volumes:
    file /data-anonymous: 0:0 drwxr-xr-x
    file /data-anonymous/left: 0:0 -rw-r--r--
    file /data-driver: 999:0 drwxrwxrwt
    file /data-memory: 0:0 drwxrwx---
    file /data-part: 0:0 drwxr-xr-x
    file /data-part/file: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    mount /data: rw
    mount /data-anonymous: rw
    mount /data-driver: rw memory size=2048k
    mount /data-memory: rw noexec memory size=2048k
    mount /data-part: ro
    text /data-anonymous/left: left;
    text /data-part/file: inner;
    text /data/left: left;
    variable EDITION: "2"
start:
  binds:
    file /conf: 1000:1000 drwxr-x---
    file /conf-inline: 999:999 -r--r-----
    file /conf-single: 1000:1000 -rw-rw-r--
    file /conf-variable: 0:0 -r--r--r--
    file /conf/script: 1000:1000 -rwxr-x---
    file /conf/settings: 0:0 -rw-r--r--
    file /data-created: 0:0 drwxr-xr-x
    file /data-keys: 0:0 drwxr-xr-x
    file /data-keys/key: 1000:1000 -rw-------
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/key: 1000:1000 -rw-------
    file /run/secrets/renamed: 999:999 -r--------
    mount /conf: ro
    mount /conf-single: rw
    mount /data-created: rw
    mount /data-keys: rw propagated
    mount /run/secrets/key: ro
    text /conf-inline: edition 1;
    text /conf-single: single;
    text /conf-variable: 1;
    text /conf/script: echo script;
    text /conf/settings: settings;
    text /data-keys/key: key;
    text /run/secrets/key: key;
    text /run/secrets/renamed: 1;
    variable EDITION: "1"
  empty:
    CapEff: "00000000"
    file /data: 0:0 drwxr-xr-x
    file /data-fresh: 0:0 drwxr-xr-x
    file /data/seed: null
    groups: 999 1500
    mount /data: rw
    mount /data-fresh: rw
    text /data/seed: null
    user: 999:999
    variable EDITION: "1"
    variable HOME: /data
  store:
    CapEff: "00000000"
    groups: 999 1500
    mount /data: rw
    user: 999:999
    variable EDITION: "1"
    variable HOME: /data
    working folder: /data
  volumes:
    file /data-anonymous: 0:0 drwxr-xr-x
    file /data-driver: 999:0 drwxrwxrwt
    file /data-memory: 0:0 drwxrwx---
    file /data-part: 0:0 drwxr-xr-x
    file /data-part/file: 0:0 -rw-r--r--
    mount /data: rw
    mount /data-anonymous: rw
    mount /data-driver: rw memory size=2048k
    mount /data-memory: rw noexec memory size=2048k
    mount /data-part: ro
    text /data-part/file: inner;
    variable EDITION: "1"
