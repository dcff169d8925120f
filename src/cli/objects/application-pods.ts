/** What `logs`, `exec`, `cp` and `port-forward` use of an application: all its logs, or one of its pods. */
import { z } from "zod";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isForbidden, isMissing } from "#client/refusal.ts";
import { UsageError } from "#lib/errors.ts";
import { findGroupLogs } from "./group-logs.ts";
import { findLogHistory, findStoredLogs, type HistoryFlags, printStoredLogs } from "./log-history.ts";
import { findRunningPod, hasContainer } from "./logs-command.ts";
import {
  findApplicationWord,
  findNamedApplication,
  formatWorkload,
  type NamedApplication,
} from "./named-application.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";

interface ContainerChoice {
  readonly container?: string | undefined;
}

const containersSchema = z.object({ containers: z.array(z.object({ name: z.string() })) });
const templateSchema = z.object({ spec: z.object({ template: z.object({ spec: containersSchema }) }) });

/** Returns a function that prints the logs of all services; with `--history` or without pods, those that boards have kept. */
export async function findApplicationLogs(
  { name, session, workloads }: NamedApplication,
  flags: HistoryFlags,
): Promise<() => Promise<void>> {
  const words = workloads.map(formatWorkload);
  const print = await (flags.history
    ? findLogHistory(session, words, flags)
    : findGroupLogs(session, { words, application: name }, flags));
  if (print !== undefined) return print;
  const runs = flags.history
    ? []
    : (await Promise.all(words.map((word) => findStoredLogs(session, word, flags)))).flat();
  const subject = flags.container === undefined ? name : `the container ${flags.container} of ${name}`;
  if (runs.length === 0) throw new UsageError(`no board has a log of ${subject}: see \`bramble status ${name}\``);
  session.io.err(`${subject} has no pod, so these are its last logs; --history shows all\n`);
  const sorted = runs.toSorted((one, other) => one.startMs - other.startMs);
  return () => printStoredLogs(session, sorted, flags);
}

/**
 * Chooses a running pod, as for a workload. Throws `UsageError` if none runs, or if the user must choose a service.
 * `choice` is the value of `-c`, for the commands that have it.
 */
export async function chooseApplicationPod(application: NamedApplication, choice?: ContainerChoice): Promise<Pod> {
  return (await chooseService(application, choice)).pod;
}

/** Like `chooseApplicationPod`, but also returns the pod's workload. */
export async function chooseService(
  { name, session, workloads }: NamedApplication,
  choice?: ContainerChoice,
): Promise<{ readonly workload: PlainObject; readonly pod: Pod }> {
  const container = choice?.container;
  const services = await Promise.all(
    workloads.map(async (workload) => ({ workload, pod: await findRunningPod(session, formatWorkload(workload)) })),
  );
  // A service that is down still counts, because the command must not land in another one. A finished Job does not.
  const matching = services.filter(({ workload, pod }) =>
    pod === undefined ? container === undefined && !workload.kind.endsWith("Job") : hasContainer(pod.spec, container),
  );
  if (matching.length > 1) {
    const containers = matching.map(
      ({ workload }) => templateSchema.parse(workload).spec.template.spec.containers[0]?.name,
    );
    const isByContainer =
      choice !== undefined && container === undefined && new Set(containers).size === matching.length;
    const choices = isByContainer
      ? containers.map((each) => `\`-c ${each}\``)
      : matching.map(({ workload }) => `\`${formatWorkload(workload)} -n ${session.namespace}\``);
    throw new UsageError(`${name} has several services: choose one with ${choices.join(" or ")}`);
  }
  const [only] = matching;
  if (only?.pod !== undefined) return { workload: only.workload, pod: only.pod };
  const which = container === undefined ? "" : ` with a container ${container}`;
  throw new UsageError(`${name} has no running pod${which}: see \`bramble status ${name}\``);
}

/**
 * After `error` in the pod `[NAMESPACE/]NAME`: returns a pod of the application of that name. `app/NAME` has that form
 * too. Throws `error` if it is no miss.
 */
export async function findPodInstead(
  error: unknown,
  given: { readonly namespace?: string | undefined; readonly pod: string },
  flags: PlaceFlags & ContainerChoice,
  open: (flags: PlaceFlags) => Promise<ObjectSession>,
): Promise<{ readonly namespace: string; readonly pod: string }> {
  const isMiss = isMissing(error, podResource, given.pod);
  // The user of one namespace may not even look into a namespace called `app`.
  const mayBeWord = given.namespace !== undefined && (isMiss || isForbidden(error));
  const named = mayBeWord
    ? await findApplicationWord(await open(flags), `${given.namespace}/${given.pod}`, flags)
    : undefined;
  if (named === undefined && !isMiss) throw error;
  const place = { ...flags, ...(given.namespace !== undefined && { namespace: given.namespace }) };
  const application =
    named ?? (await findNamedApplication(await open(place), given.pod, place, error, { mayChange: true }));
  const { namespace = "", name } = (await chooseApplicationPod(application, flags)).metadata;
  return { namespace, pod: name };
}
