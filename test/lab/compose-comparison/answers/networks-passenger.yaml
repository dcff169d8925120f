start:
  passenger:
    is seen by broker with: its own address
    is seen by localhost with: its own address
    namespace net: broker+passenger
    reaches broker: broker+passenger
    reaches its host name: broker+passenger
    reaches localhost: broker+passenger
