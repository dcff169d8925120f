/** The interface to this board's pods. It needs neither a voter nor a running bramble process. */

export interface LocalPod {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  /** For example `Running`, `CrashLoopBackOff` or `Completed`. */
  readonly status: string;
  /** The number of running containers. Readiness is unknown here: only the bramble process has the probe results. */
  readonly running: number;
  /** The number of containers that should run. */
  readonly desired: number;
  readonly restarts: number;
  /** When the pod was created, in RFC 3339. */
  readonly createdAt: string | undefined;
  /** The pod's IP address; undefined on the host network, and while the pod has no sandbox. */
  readonly address: string | undefined;
  /** The pod's labels; undefined if its specification cannot be read. */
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

/** Access to this board's pods. Errors have messages for users, also if the engine does not answer within seconds. */
export interface LocalPods {
  /** The board's name. */
  readonly node: string;
  /** Lists the pods by namespace and name. If two have the same name, the newer comes first. */
  list(): Promise<readonly LocalPod[]>;
  log(pod: LocalPod, container: string, options: LocalLogOptions, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Connects the command to the terminal of this process. Resolves with its exit code; kills it if `signal` aborts. */
  exec(pod: LocalPod, container: string, command: LocalCommand, signal: AbortSignal): Promise<number>;
  /** Restarts the containers and waits until they run. Stops a container only if the agent will start it again. */
  restart(pod: LocalPod, options: RestartOptions, progress: (line: string) => void): Promise<void>;
}

/** Describes this machine when it is a board of the fleet that a command failed to reach. */
export interface BoardOfFleet {
  /** The board's name; absent if this user may not read it. */
  readonly name?: string;
  /** The default namespace of the failed command. */
  readonly namespace: string;
  readonly isRoot: boolean;
}
