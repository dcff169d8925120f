/** Describes a fault of a board's part, as it is shown to users. */

/** The conditions of a Node that follow from faults. `Ready` becomes False, the others become True. */
export const faultConditions = [
  "MemoryPressure",
  "DiskPressure",
  "PIDPressure",
  "NetworkUnavailable",
  "Degraded",
  "Ready",
] as const;
export type FaultCondition = (typeof faultConditions)[number];

export interface Fault {
  /** The reason of the condition and of the event, such as `TunnelBlocked`. It stays the same across releases. */
  readonly reason: string;
  /** Describes the fault and its cause. Omit measured values: each new text is written to the voters' disks. */
  readonly message: string;
  /** What to do, as a command wherever there is one. */
  readonly remedy: string;
  readonly condition: FaultCondition;
  /** The names of the objects that it concerns, for programs that need them. */
  readonly subjects?: string[] | undefined;
  /** Whether the board is losing data, or is about to. */
  readonly isCritical?: boolean | undefined;
  /** True if the fault is already confirmed, so that it is shown and cleared without the usual delay. */
  readonly isSteady?: boolean | undefined;
}

/** A row of the health table: a fault that has lasted long enough to be shown. */
export interface HealthRow extends Omit<Fault, "isSteady"> {
  readonly part: string;
  /** When the fault began, in RFC 3339 format, by the board's clock. */
  readonly since: string;
}

/** Thrown by a part to report a more specific fault than its default `failure`. */
export class FaultError extends Error {
  override readonly name = "FaultError";
  readonly fault: Fault;

  constructor(fault: Fault, options?: ErrorOptions) {
    super(fault.message, options);
    this.fault = fault;
  }
}

/** Formats a fault as one line: the part, the message and the remedy. */
export function describeRow({ part, message, remedy }: HealthRow): string {
  return `${part}: ${message}; ${remedy}`;
}
