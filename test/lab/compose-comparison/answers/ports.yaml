reboot:
  board:
    is seen by 127.0.0.1:8081 with: its own address
    is seen by 127.0.0.1:8082 with: its own address
    is seen by LAN.1:8081 with: its own address
    reaches 127.0.0.1:8081: web
    reaches 127.0.0.1:8082: web
    reaches LAN.1:8081: web
    state: outside
  fixed:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    fixed addresses: 02:00:5e:00:01:77 169.254.7.77 172.28.0.77 fd00:28::77
    is seen by LAN.1:8081 with: another address
    is seen by host.docker.internal:8081 with: another address
    packet size: "1300"
    reaches LAN.1:8081: web
    reaches host.docker.internal:8081: web
    reaches host.docker.internal:8082: nobody
    text /data/left: left;
    text /tmp/left: left;
  lan:
    is seen by LAN.1:8081 with: its own address
    is seen by LAN.1:8083 with: its own address
    is seen by LAN.1:8084 with: its own address
    is seen by LAN.77 with: its own address
    reaches LAN.1:8081: web
    reaches LAN.1:8082: nobody
    reaches LAN.1:8083: web
    reaches LAN.1:8084: neighbour
    reaches LAN.77: on-lan
    state: outside
  neighbour:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by 172.28.0.77 with: its own address
    packet size: "1300"
    reaches 172.28.0.77: fixed
    text /data/left: left;
    text /tmp/left: left;
  on-lan:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    fixed addresses: LAN.77
    is seen by LAN.254 with: its own address
    text /data/left: left;
    text /tmp/left: left;
  web:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by LAN.1:8081 with: another address
    reaches LAN.1:8081: itself
    text /data/left: left;
    text /tmp/left: left;
start:
  board:
    is seen by 127.0.0.1:8081 with: its own address
    is seen by 127.0.0.1:8082 with: its own address
    is seen by LAN.1:8081 with: its own address
    reaches 127.0.0.1:8081: web
    reaches 127.0.0.1:8082: web
    reaches LAN.1:8081: web
    state: outside
  fixed:
    fixed addresses: 02:00:5e:00:01:77 169.254.7.77 172.28.0.77 fd00:28::77
    is seen by LAN.1:8081 with: another address
    is seen by host.docker.internal:8081 with: another address
    packet size: "1300"
    reaches LAN.1:8081: web
    reaches host.docker.internal:8081: web
    reaches host.docker.internal:8082: nobody
  lan:
    is seen by LAN.1:8081 with: its own address
    is seen by LAN.1:8083 with: its own address
    is seen by LAN.1:8084 with: its own address
    is seen by LAN.77 with: its own address
    reaches LAN.1:8081: web
    reaches LAN.1:8082: nobody
    reaches LAN.1:8083: web
    reaches LAN.1:8084: neighbour
    reaches LAN.77: on-lan
    state: outside
  neighbour:
    is seen by 172.28.0.77 with: its own address
    packet size: "1300"
    reaches 172.28.0.77: fixed
  on-lan:
    fixed addresses: LAN.77
    is seen by LAN.254 with: its own address
  web:
    is seen by LAN.1:8081 with: another address
    reaches LAN.1:8081: itself
