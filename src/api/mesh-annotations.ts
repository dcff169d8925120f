/** The Node annotations that other boards need to reach the board over WireGuard (`docs/design/network.md`). */

/** On Nodes, by the board: its public WireGuard key. */
export const publicKeyAnnotation = "bramble.io/wireguard-public-key";
/** On Nodes, by the board: the key that it will use soon. Its peers accept it already. */
export const nextKeyAnnotation = "bramble.io/wireguard-next-public-key";
/** On Nodes, by the board: the address and port of its tunnel. */
export const endpointAnnotation = "bramble.io/wireguard-endpoint";
/** On Nodes, by the board: its LAN, and the paths that differ from what that suggests. All boards plan their paths from it. */
export const placeAnnotation = "bramble.io/wireguard-place";
/** On Nodes, by the board: the last request for a new key that it has accepted. */
export const rotatedKeyAnnotation = "bramble.io/rotated-wireguard-key";
/** On Nodes, by the board: its configuration key `serverName`. Boards in other networks reach a voter under these names. */
export const serverNamesAnnotation = "bramble.io/server-names";
