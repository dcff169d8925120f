/** The attempts and the observations of `bramble doctor --fleet`. Boards are identified by name. */

export interface FleetBoard {
  readonly name: string;
  /** The board's state. Only a ready board gets test pods. */
  readonly state: "ready" | "not ready" | "offline";
  /** The message of the Node's `Ready` condition. */
  readonly stateMessage: string;
  /** Notes such as `cordoned`, `tainted` or `degraded`. They do not exclude the board from the test. */
  readonly marks: readonly string[];
  /** The board's own reports, with cause and remedy: the messages of `NetworkUnavailable` and `Degraded`. */
  readonly networkReport?: string;
  readonly degradedReport?: string;
  /** The board's IPv4 address on its LAN. */
  readonly address?: string;
  readonly wireguardPort: string;
  /** Differs between LANs that have the same addresses: it names the LAN's router and the board's site. */
  readonly lanMark?: string;
}

/** One network test, made by the client pod on the board `from`. */
export type Attempt = { readonly from: string } & (
  | { readonly check: "pods" | "large"; readonly to: string }
  /** `backend` is the board of the Service's only pod. */
  | { readonly check: "service"; readonly backend: string }
  | { readonly check: "nodePort"; readonly to: string; readonly backend: string }
  | { readonly check: "name"; readonly backend: string }
  | { readonly check: "outsideName" }
);

/** An attempt with its result. `error`, such as `timeout` or `SERVFAIL`, is absent after a success. */
export type Outcome = Attempt & { readonly error?: string };

/** Why a pod gave no result. */
export interface PodProblem {
  /** `refused` by the API; `noProgram`: its program did not start; `late`: it timed out; `failed`: an error. */
  readonly kind: "refused" | "noProgram" | "late" | "failed";
  readonly message: string;
}

export interface Evidence {
  /** The boards' state at the end of the run. */
  readonly boards: readonly FleetBoard[];
  readonly outcomes: readonly Outcome[];
  /** Boards whose server or client pod gave no result. */
  readonly podProblems: ReadonlyMap<string, PodProblem>;
  /** The result for each board on which a volume was tested. */
  readonly volumes: ReadonlyMap<string, PodProblem | "ok">;
}
