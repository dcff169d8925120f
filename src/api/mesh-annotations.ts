/** The Node annotations that other boards need to reach the board over WireGuard (`docs/design/network.md`). */

export const publicKeyAnnotation = "bramble.io/wireguard-public-key";
/** The key that the board will use soon. Its peers accept it already. */
export const nextKeyAnnotation = "bramble.io/wireguard-next-public-key";
export const endpointAnnotation = "bramble.io/wireguard-endpoint";
export const relaysAnnotation = "bramble.io/wireguard-relays";
export const relayedAnnotation = "bramble.io/wireguard-relayed";
