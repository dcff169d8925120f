reboot:
  guest:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    is seen by broker with: its own address
    is seen by old-name with: its own address
    is seen by the-broker with: its own address
    reaches @networks/proxy: nobody
    reaches broker: broker
    reaches old-name: broker
    reaches proxy: nobody
    reaches the-broker: broker
    text /data/left: left;
    text /tmp/left: left;
  stranger:
    file /data/left: 0:0 -rw-r--r--
    file /tmp/left: 0:0 -rw-r--r--
    reaches @networks/broker: nobody
    reaches broker: nobody
    reaches guest: nobody
    text /data/left: left;
    text /tmp/left: left;
start:
  guest:
    is seen by broker with: its own address
    is seen by old-name with: its own address
    is seen by the-broker with: its own address
    reaches @networks/proxy: nobody
    reaches broker: broker
    reaches old-name: broker
    reaches proxy: nobody
    reaches the-broker: broker
  stranger:
    reaches @networks/broker: nobody
    reaches broker: nobody
    reaches guest: nobody
