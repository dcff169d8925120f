crash:
  always:
    arguments: "[run][count_runs always]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  app:
    arguments: '[run][[ -e /journal/migrated ] && [ -e /journal/stored ] && saw="its dependencies"]'
    at its start: its dependencies
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  client:
    arguments: '[run][[ -e /journal/tunnel ] && saw="the tunnel"]'
    at its start: the tunnel
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by LAN.254 with: null
    is seen by its host name with: null
    mount /journal: rw
    packet size: null
    reaches LAN.254: nobody
    reaches its host name: nobody
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  hooks:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/left: 0:0 -rw-r--r--
    file /data-journal/pre-start: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    file /tmp/post-start: 999:999 -rw-r--r--
    mount /data-journal: rw
    mount /journal: rw
    state: still runs
    text /data-journal/left: left;
    text /data-journal/pre-start: 0-/www-yes;
    text /data/left: left;
    text /tmp/left: left;
    text /tmp/post-start: 999 /www yes;
    variable EDITION: "1"
  on-failure:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  reader:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/always: 0:0 -rw-r--r--
    file /data-journal/migrated: 0:0 -rw-r--r--
    file /data-journal/never: 0:0 -rw-r--r--
    file /data-journal/seed: 0:0 -rw-r--r--
    file /data-journal/stored: 0:0 -rw-r--r--
    file /data-journal/tunnel: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /data-journal: ro
    state: still runs
    text /data-journal/always: run;run;
    text /data-journal/never: run;
    text /data-journal/seed: run;
    text /data/left: left;
    text /tmp/left: left;
  store:
    arguments: "[run][(sleep 4; touch /journal/stored /tmp/up) &]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    file /tmp/up: 0:0 -rw-r--r--
    mount /data: rw
    mount /journal: rw
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
    variable EDITION: "1"
    working folder: /data
  vpn:
    arguments: "[run][(sleep 4; touch /journal/tunnel) &]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
reboot:
  always:
    arguments: "[run][count_runs always]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  app:
    arguments: '[run][[ -e /journal/migrated ] && [ -e /journal/stored ] && saw="its dependencies"]'
    at its start: its dependencies
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  client:
    arguments: '[run][[ -e /journal/tunnel ] && saw="the tunnel"]'
    at its start: the tunnel
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    namespace net: client+vpn
    reaches its host name: client+vpn
    text /data/left: left;
    text /tmp/left: left;
  hooks:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/left: 0:0 -rw-r--r--
    file /data-journal/pre-start: 0:0 -rw-r--r--
    file /data-journal/signals: 0:0 -rw-r--r--
    file /tmp/post-start: 999:999 -rw-r--r--
    mount /data-journal: rw
    mount /journal: rw
    text /data-journal/left: left;
    text /data-journal/pre-start: 0-/www-yes;0-/www-yes;
    text /data-journal/signals: USR1;
    text /tmp/post-start: 999 /www yes;
    variable EDITION: "2"
  on-failure:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  reader:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/always: 0:0 -rw-r--r--
    file /data-journal/migrated: 0:0 -rw-r--r--
    file /data-journal/never: 0:0 -rw-r--r--
    file /data-journal/seed: 0:0 -rw-r--r--
    file /data-journal/signals: 0:0 -rw-r--r--
    file /data-journal/stored: 0:0 -rw-r--r--
    file /data-journal/tunnel: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /data-journal: ro
    text /data-journal/always: run;run;run;
    text /data-journal/never: run;run;
    text /data-journal/seed: run;run;
    text /data-journal/signals: TERM;QUIT;
    text /data/left: left;
    text /tmp/left: left;
  store:
    arguments: "[run][(sleep 4; touch /journal/stored /tmp/up) &]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/up: 0:0 -rw-r--r--
    mount /data: rw
    mount /journal: rw
    text /data/left: left;
    variable EDITION: "2"
    working folder: /data
  vpn:
    arguments: "[run][(sleep 4; touch /journal/tunnel) &]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    namespace net: client+vpn
    reaches its host name: client+vpn
    text /data/left: left;
    text /tmp/left: left;
second apply:
  always:
    arguments: "[run][count_runs always]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  app:
    arguments: '[run][[ -e /journal/migrated ] && [ -e /journal/stored ] && saw="its dependencies"]'
    at its start: its dependencies
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  client:
    arguments: '[run][[ -e /journal/tunnel ] && saw="the tunnel"]'
    at its start: the tunnel
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by LAN.254 with: null
    is seen by its host name with: null
    mount /journal: rw
    packet size: null
    reaches LAN.254: nobody
    reaches its host name: nobody
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  hooks:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/left: 0:0 -rw-r--r--
    file /data-journal/pre-start: 0:0 -rw-r--r--
    file /data-journal/signals: 0:0 -rw-r--r--
    file /tmp/post-start: 999:999 -rw-r--r--
    mount /data-journal: rw
    mount /journal: rw
    text /data-journal/left: left;
    text /data-journal/pre-start: 0-/www-yes;0-/www-yes;
    text /data-journal/signals: USR1;
    text /tmp/post-start: 999 /www yes;
    variable EDITION: "2"
  never:
    arguments: "[run][count_runs never]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  no-policy:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    text /data/left: left;
    text /tmp/left: left;
  on-failure:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
  reader:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/always: 0:0 -rw-r--r--
    file /data-journal/migrated: 0:0 -rw-r--r--
    file /data-journal/never: 0:0 -rw-r--r--
    file /data-journal/seed: 0:0 -rw-r--r--
    file /data-journal/signals: 0:0 -rw-r--r--
    file /data-journal/stored: 0:0 -rw-r--r--
    file /data-journal/tunnel: 0:0 -rw-r--r--
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /data-journal: ro
    state: still runs
    text /data-journal/always: run;run;
    text /data-journal/never: run;run;
    text /data-journal/seed: run;run;
    text /data-journal/signals: TERM;QUIT;
    text /data/left: left;
    text /tmp/left: left;
  store:
    arguments: "[run][(sleep 4; touch /journal/stored /tmp/up) &]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/up: 0:0 -rw-r--r--
    mount /data: rw
    mount /journal: rw
    text /data/left: left;
    variable EDITION: "2"
    working folder: /data
  vpn:
    arguments: "[run][(sleep 4; touch /journal/tunnel) &]"
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    mount /journal: rw
    state: still runs
    text /data/left: left;
    text /tmp/left: left;
start:
  always:
    arguments: "[run][count_runs always]"
    mount /journal: rw
  app:
    arguments: '[run][[ -e /journal/migrated ] && [ -e /journal/stored ] && saw="its dependencies"]'
    at its start: its dependencies
    mount /journal: rw
  client:
    arguments: '[run][[ -e /journal/tunnel ] && saw="the tunnel"]'
    at its start: the tunnel
    mount /journal: rw
    namespace net: client+vpn
    reaches its host name: client+vpn
  hooks:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/pre-start: 0:0 -rw-r--r--
    file /tmp/post-start: 999:999 -rw-r--r--
    mount /data-journal: rw
    mount /journal: rw
    text /data-journal/pre-start: 0-/www-yes;
    text /tmp/post-start: 999 /www yes;
    variable EDITION: "1"
  never:
    arguments: "[run][count_runs never]"
    mount /journal: rw
  no-policy:
    mount /journal: rw
  on-failure:
    mount /journal: rw
  reader:
    file /data-journal: 0:0 drwxr-xr-x
    file /data-journal/always: 0:0 -rw-r--r--
    file /data-journal/migrated: 0:0 -rw-r--r--
    file /data-journal/never: 0:0 -rw-r--r--
    file /data-journal/seed: 0:0 -rw-r--r--
    file /data-journal/stored: 0:0 -rw-r--r--
    file /data-journal/tunnel: 0:0 -rw-r--r--
    mount /data-journal: ro
    text /data-journal/always: run;
    text /data-journal/never: run;
    text /data-journal/seed: run;
  store:
    arguments: "[run][(sleep 4; touch /journal/stored /tmp/up) &]"
    file /tmp/up: 0:0 -rw-r--r--
    mount /data: rw
    mount /journal: rw
    variable EDITION: "1"
    working folder: /data
  vpn:
    arguments: "[run][(sleep 4; touch /journal/tunnel) &]"
    mount /journal: rw
    namespace net: client+vpn
    reaches its host name: client+vpn
