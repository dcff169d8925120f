import type { Problem } from "./container-status.ts";

type Needs = Pick<Problem, "unboundClaim" | "volumePaths">;

/** The failure of a step that a person can correct. The pod's status shows the reason. */
export class StepError extends Error {
  override readonly name = "StepError";
  readonly reason: string;
  /** Whether the fleet will soon deliver the missing object. If so, only a repeated failure causes an event. */
  readonly isPassing: boolean;
  /** What the step waits for, for the programs that read the pod's status. */
  readonly needs: Needs | undefined;

  /** `reason` is one of Kubernetes' reasons: `CreateContainerConfigError`, `ErrImageNeverPull`, `FailedMount`. */
  constructor(
    reason: string,
    message: string,
    options?: { cause?: unknown; isPassing?: boolean; needs?: Needs | undefined },
  ) {
    super(message, options);
    this.reason = reason;
    this.isPassing = options?.isPassing === true;
    this.needs = options?.needs;
  }

  get problem(): Problem {
    return { reason: this.reason, message: this.message };
  }
}

/** A pod waits for a path that its board may not create. */
export class MissingPathError extends StepError {
  readonly path: string;

  /** `rest` ends the message, and `source` says what names the path. */
  constructor(path: string, rest: string, source = "hostPath") {
    super("FailedMount", `${source} ${path} does not exist on this board, ${rest}`);
    this.path = path;
  }
}

/** Creates the error for a container that refers to a missing ConfigMap, Secret, key or field. */
export function configError(message: string, cause?: unknown): StepError {
  return new StepError("CreateContainerConfigError", message, { cause });
}
