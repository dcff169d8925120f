/** The transport for frames of streams. It keeps their order, and loses them with the connection. */

/** The board's end of a stream, which connects to the board's current home voter. */
export interface HomeStreamCarrier {
  /** Sends a frame to the home voter, or drops it if it cannot be sent now. */
  sendStream(message: Uint8Array): void;
  onStream(handler: (message: Uint8Array) => void): void;
  /** Called with true at every (re)connection, possibly to another voter, and with false at every loss. */
  onConnection(handler: (connected: boolean) => void): void;
}

/** A voter's transport to its connected boards. Each board's name is verified by its certificate. */
export interface BoardStreamCarrier {
  /** Boards connected here now. */
  readonly connected: ReadonlySet<string>;
  /** Sends a frame to a board, or drops it if it cannot be sent now. */
  sendStream(node: string, message: Uint8Array): void;
  onStream(handler: (node: string, message: Uint8Array) => void): void;
  /** `handler` is called when a board makes a new connection, which ends all streams of its older one. */
  onArrival(handler: (node: string) => void): void;
  onPresence(handler: (node: string, connected: boolean) => void): void;
}

/** A voter's transport to the other voters. Each sender is verified by its certificate. */
export interface VoterStreamCarrier {
  readonly others: readonly string[];
  /** Sends a frame to another voter, or drops it if it cannot be sent now. */
  send(to: string, message: Uint8Array): void;
  onMessage(handler: (from: string, message: Uint8Array) => void): void;
}
