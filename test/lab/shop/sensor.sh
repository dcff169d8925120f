#!/bin/sh
# A thermometer with its own MQTT broker. A reading names its board.
trap exit TERM
printf 'user root\nlistener 1883\nallow_anonymous true\nlog_dest none\n' >/mosquitto.conf
mosquitto -c /mosquitto.conf &
while :; do
  if mosquitto_pub -h 127.0.0.1 -r -t shop/temperature -m "$BOARD 21.5"; then busybox sleep 30; else busybox sleep 0.2; fi
done &
wait
