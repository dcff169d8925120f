/** The interface through which connections end that a NetworkPolicy forbids; implemented in `platform/nftables`. */

/** A connection that the kernel tracks. */
export interface Flow {
  /** `tcp`, `udp`, `sctp`, or the number of another protocol. */
  readonly protocol: string;
  readonly client: string;
  /** The address and port that the client uses. Both ports are undefined for protocols without ports. */
  readonly target: string;
  readonly clientPort: number | undefined;
  readonly targetPort: number | undefined;
  /** The address and port that answer, which differ from `target` for a Service. */
  readonly server: string;
  readonly serverPort: number | undefined;
}

export interface Flows {
  /** All connections that the board forwards. Those of its own processes are not among them. */
  list(): Promise<readonly Flow[]>;
  /** Deletes the kernel's state of a connection, so that its next packet is judged by the rules. */
  cut(flow: Flow): Promise<void>;
}
