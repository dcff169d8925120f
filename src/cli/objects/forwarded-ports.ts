/** Finds the pod and the port numbers that the arguments of `bramble port-forward` stand for. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { read } from "#api/typed-requests.ts";
import { isMissing } from "#client/refusal.ts";
import { UsageError } from "#lib/errors.ts";
import type { PortForwardRequest } from "../cli-actions.ts";
import { optionalPortParser, portParser } from "../option-values.ts";
import { chooseApplicationPod } from "./application-pods.ts";
import { chooseRunningPod } from "./logs-command.ts";
import { findApplicationWord, findNamedApplication } from "./named-application.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { parseTarget } from "./targets.ts";

/** Throws `UsageError` if no pod runs, or if a port is unknown. */
export async function findForwardedPorts(
  session: ObjectSession,
  word: string,
  texts: readonly string[],
  flags: PlaceFlags,
): Promise<Omit<PortForwardRequest, "addresses">> {
  const { pod, service } = await findDestination(session, word, flags);
  const ports = texts.map((text) => {
    const [, localText, remoteText] = /^(?:(\d*):)?([\w-]+)$/.exec(text) ?? [];
    if (remoteText === undefined)
      throw new UsageError(`${JSON.stringify(text)} is not a port: write it like 8080, 8080:80 or :80`);
    const given = /^\d+$/.test(remoteText) ? portParser("the port")(remoteText) : remoteText;
    const servicePort = service && findServicePort(service, given);
    const remote = findContainerPort(
      pod,
      servicePort === undefined ? given : servicePort.targetPort || servicePort.port,
    );
    const local =
      localText === undefined ? (servicePort?.port ?? remote) : optionalPortParser("the local port")(localText || "0");
    return { local, remote };
  });
  return { namespace: pod.metadata.namespace ?? "", pod: pod.metadata.name, ports };
}

async function findDestination(
  session: ObjectSession,
  word: string,
  flags: PlaceFlags,
): Promise<{ readonly pod: Pod; readonly service?: Service | undefined }> {
  const application = await findApplicationWord(session, word, flags);
  if (application !== undefined) return { pod: await chooseApplicationPod(application) };
  const { kind, name } = parseTarget(session.kinds, word.includes("/") ? [word] : ["pods", word]);
  const service =
    kind.plural === "services" ? await read(session, serviceResource, name, session.namespace) : undefined;
  const pod = await chooseRunningPod(session, word).catch(async (error: unknown) => {
    if (!isMissing(error, podResource, word)) throw error;
    return chooseApplicationPod(await findNamedApplication(session, word, flags, error));
  });
  return { pod, service };
}

function findServicePort({ metadata, spec }: Service, given: number | string) {
  const ports = (spec.ports ?? []).filter(({ protocol }) => protocol === "TCP");
  const found = ports.find(({ name, port }) => name === given || port === given);
  if (found !== undefined) return found;
  throw new UsageError(
    `the Service ${metadata.name} has no TCP port ${given}: see \`bramble get service ${metadata.name}\``,
  );
}

function findContainerPort({ metadata, spec }: Pod, given: number | string): number {
  if (typeof given === "number") return given;
  const found = spec.containers.flatMap(({ ports = [] }) => ports).find(({ name }) => name === given);
  if (found === undefined) throw new UsageError(`the pod ${metadata.name} has no port named ${given}: give a number`);
  return found.containerPort;
}
