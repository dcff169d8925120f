/** `bramble engine`: changes the board's container engine. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { systemLogDirectory } from "#agent/logs/log-links.ts";
import { label } from "#agent/pod/observed-pod.ts";
import { type Runtime, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import type { EngineChoice } from "#cli/cli-actions.ts";
import { engines } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";
import { configuredEngine } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { directoryRoot } from "#platform/host/doctor/directory-root.ts";
import { isProgramInstalled, type ProcessContext, thisProcess } from "#platform/host/doctor/requirement-facts.ts";
import { isBrambleRunning } from "#platform/host/local-commands.ts";
import { commandSucceeds, runCommand } from "#platform/host/run-command.ts";
import {
  installPodmanService,
  removePodmanService,
  runsSystemd,
  type ServiceContext,
} from "#platform/podman/podman-service.ts";
import { stopPods } from "../board/stop-pods.ts";
import { removePods } from "./reset.ts";

export interface EngineContext extends ServiceContext, Pick<ProcessContext, "env" | "uid"> {
  readonly open: (socketPath: string) => Promise<Runtime>;
  readonly isBrambleRunning: () => Promise<boolean>;
  readonly removePods: (socketPath: string) => Promise<void>;
}

const thisBoard: EngineContext = {
  ...thisProcess,
  root: "/",
  run: runCommand,
  open: openRuntime,
  isBrambleRunning,
  removePods,
};

/**
 * Changes the engine. The old engine's pods end first, so none runs twice. Throws `UsageError` before any change if the
 * new engine is missing, the old one does not answer, or it has pods and the change is not confirmed.
 */
export async function chooseEngine(
  { engine, isConfirmed }: EngineChoice,
  progress: (line: string) => void,
  context = thisBoard,
): Promise<void> {
  const { root, run, env } = context;
  const has = (program: string) => isProgramInstalled(directoryRoot(root), program, env["PATH"] ?? "");
  const install = () => (engine === "podman" ? installPodmanService(context) : removePodmanService(context));
  const { title, program, debianPackage } = engines[engine];
  if (context.uid !== 0) throw new UsageError("only root may change the engine of this board: run this with sudo");
  if (env["DOCKER_HOST"]) throw new UsageError("DOCKER_HOST is set, and overrides the choice of the engine: unset it");
  if (!(await has(program))) throw new UsageError(`${title} is not installed: apt-get install ${debianPackage}`);
  if (configuredEngine(root) === engine) return install();

  const old = engines[configuredEngine(root)];
  const runtime = await context.open(old.socket);
  // Whether the old engine has pods. Undefined if it is silent and cannot have any: not installed, or no pod logs.
  const hasPods = await runtime.list(label.uid).then(
    (containers) => containers.length > 0,
    async (cause: unknown) => {
      if (!(cause instanceof RuntimeUnavailableError)) throw cause;
      if (!(await has(old.program)) || !existsSync(join(root, systemLogDirectory, "pods"))) return undefined;
      throw new UsageError(
        `${old.title} does not answer, and may have pods of this board: start it with "systemctl start ${old.service}", or remove its package`,
        { cause },
      );
    },
  );
  if (hasPods === true && !isConfirmed)
    throw new UsageError(
      `this ends the board's pods and deletes their logs; they start again with ${title}, which has none of ${old.title}'s images: confirm with --yes`,
    );
  const isService = runsSystemd(root) && (await commandSucceeds(run, ["systemctl", "is-active", "bramble.service"]));
  if (!isService && (await context.isBrambleRunning())) throw new UsageError("bramble is running: stop it first");
  if (isService) {
    progress("stopping bramble");
    await run(["systemctl", "stop", "bramble.service"]);
  }
  try {
    if (hasPods !== undefined) {
      progress(`removing the pods from ${old.title}`);
      await stopPods(runtime);
      await context.removePods(old.socket);
    }
    await install();
  } finally {
    if (isService) {
      progress("starting bramble");
      await run(["systemctl", "start", "bramble.service"]);
    }
  }
}
