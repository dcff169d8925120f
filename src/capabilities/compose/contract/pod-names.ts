/** Annotations for the names in a pod's own files, where Kubernetes' fields cannot express Docker's behaviour. */

/** On a pod: its host name, which may have upper-case letters, `_`, dots, and `$(BRAMBLE_BOARD_NAME)`. */
export const hostnameAnnotation = "bramble.io/hostname";

/** On a pod: the domain that follows its host name in `/etc/hosts`. */
export const domainNameAnnotation = "bramble.io/domain-name";

/** On a pod: `nas_1=192.168.1.9,host.docker.internal=host-gateway`, for `/etc/hosts`. `host-gateway` is the board's address. */
export const extraHostsAnnotation = "bramble.io/extra-hosts";

/** On a pod: name servers that replace the board's. The names of Services are then kept in its `/etc/hosts`. */
export const nameServersAnnotation = "bramble.io/name-servers";

export const podNameAnnotations: readonly string[] = [
  hostnameAnnotation,
  domainNameAnnotation,
  extraHostsAnnotation,
  nameServersAnnotation,
];

/** Stands for the board's address in `extraHostsAnnotation`, as in a Compose file. */
export const hostGateway = "host-gateway";

/** Whether the text can be a name in `/etc/hosts`. */
export function isHostsName(text: string): boolean {
  return /^\w[\w.-]{0,252}$/.test(text);
}

export const hostnameLengthMax = 64;

/** Whether the kernel accepts the text as a host name. */
export function isHostname(text: string): boolean {
  return isHostsName(text) && text.length <= hostnameLengthMax;
}
