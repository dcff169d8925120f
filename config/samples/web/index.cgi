#!/bin/busybox sh
printf 'Content-Type: text/plain\r\n\r\n'
echo "hello from ${POD_NAME:-$(busybox hostname)} on ${NODE_NAME:-an unnamed board}, to $REMOTE_ADDR"
