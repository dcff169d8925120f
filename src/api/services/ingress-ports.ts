/** On a Node: the ports at which the board serves Ingresses, `80,443`. */
export const ingressPortsAnnotation = "bramble.io/ingress-ports";
