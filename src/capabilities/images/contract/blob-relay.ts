/**
 * A voter relays a connection to a board's blob service for a board that the mesh does not lead there. The asking board opens a
 * WebSocket at `<blobRelaysPath><holder>?from=<its name>`, whose bytes are those of one HTTP connection.
 */
export const blobRelaysPath = "/bramble/v1/blob-relays/";
