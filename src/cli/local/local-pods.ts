/** The port to the pods of this board, which needs neither a voter nor the running bramble. */

export interface LocalPod {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  /** For example `Running`, `CrashLoopBackOff` or `Completed`. */
  readonly status: string;
  /** The number of running containers. Only the running bramble has the results of probes, so readiness is unknown. */
  readonly running: number;
  /** The number of containers that should run. */
  readonly desired: number;
  readonly restarts: number;
  /** When the pod was created, in RFC 3339. */
  readonly createdAt: string | undefined;
  /** The pod's IP address; undefined on the host network, and while the pod has no sandbox. */
  readonly address: string | undefined;
  /** Undefined if the pod's specification cannot be read. */
  readonly labels: Readonly<Record<string, string>> | undefined;
  /** Names of all containers, init containers first. */
  readonly containers: readonly string[];
  readonly defaultContainer: string;
}

export interface LocalLogOptions {
  readonly follow: boolean;
  readonly previous: boolean;
  readonly timestamps: boolean;
  readonly tail?: number;
  /** The maximum age of the lines to show. */
  readonly sinceMs?: number;
  readonly limitBytes?: number;
}

export interface RestartOptions {
  /** The container to restart; by default all application containers. */
  readonly container?: string;
  /** Restarts even if work is lost, or if the pod stays stopped for minutes. */
  readonly force: boolean;
}

export interface LocalCommand {
  readonly command: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
}

/** Each method throws a user-facing error, also if the container engine does not answer within seconds. */
export interface LocalPods {
  /** The board's name. */
  readonly node: string;
  /** Lists the pods by namespace and name. If two have the same name, the newer comes first. */
  list(): Promise<readonly LocalPod[]>;
  log(pod: LocalPod, container: string, options: LocalLogOptions, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Connects the command to the terminal of this process. Resolves with its exit code; kills it if `signal` aborts. */
  exec(pod: LocalPod, container: string, command: LocalCommand, signal: AbortSignal): Promise<number>;
  /** Resolves when the containers run again. Stops nothing unless the agent will restart it. */
  restart(pod: LocalPod, options: RestartOptions, progress: (line: string) => void): Promise<void>;
}

/** This machine as a board of the fleet that a command has tried to reach. */
export interface BoardOfFleet {
  /** The board's name; absent if this user may not read it. */
  readonly name?: string;
  /** The default namespace of the failed command. */
  readonly namespace: string;
  readonly isRoot: boolean;
}
