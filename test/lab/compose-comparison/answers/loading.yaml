start:
  built:
    variable FLAVOUR: lemon
  extended:
    CapBnd: a88435fb
    CapEff: a88435fb
    arguments: "[overridden]"
    variable BASE: yes
    variable DEFAULTS: a  hello c
    variable EXPANDED: hello again
    variable LITERAL: $GREETING
    variable ORDER: from the base
    variable QUOTED: a hello b
    variable RAW: '"quotes" $stay'
  included:
    file /conf: 0:0 -rw-r--r--
    mount /conf: ro
    text /conf: WHO=the part;
    variable WHO: the part
  replicas: {}
  replicas#2: {}
