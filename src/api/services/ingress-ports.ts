/** The Node annotation with the ports on which the board serves Ingresses: `80,443`. */
export const ingressPortsAnnotation = "bramble.io/ingress-ports";
