/** The problem of an application at whose port nothing listens. Pure. */
import { type Application, formatApplication } from "../verdicts/application.ts";
import { type ClosedPort, formatPorts } from "../verdicts/closed-port.ts";
import type { Trouble } from "./trouble.ts";

type Remedy = Pick<Trouble, "advice" | "command">;

export function portTroubleId({ namespace, resource, name }: Application): string {
  return `port.${namespace}.${resource}.${name}`;
}

/** `adviseOnPort` says how to change the port to `ports`, such as `8080 or 8443`. */
export function portTrouble(
  application: Application,
  adviseOnPort: (ports: string) => Remedy = (ports) => adviseOnObject(application, ports),
): Trouble | undefined {
  const { namespace, resource, kind, name, closedPort } = application;
  if (closedPort === undefined) return undefined;
  const { words, onlyAt, others } = closedPort;
  const isWrongPort = onlyAt === undefined && others.length > 0;
  return {
    severity: "warning",
    title: `${formatApplication(application)} does not answer: ${words}`,
    ...(isWrongPort ? adviseOnPort(formatPorts(others, "or")) : adviseOnProgram(application, closedPort)),
    namespace,
    kind,
    name,
    workload: { resource, name },
  };
}

function adviseOnObject({ namespace, resource, name, closedPort }: Application, ports: string): Remedy {
  const source = closedPort?.reached.source;
  const object = source === undefined ? `${resource}/${name}` : `${source.kind.toLowerCase()}/${source.name}`;
  const command = `bramble edit -n ${namespace} ${object}`;
  const field = source?.kind === "Service" ? "targetPort" : "backend's port";
  const place = source === undefined ? "its containerPort" : `the ${field} of the ${source.kind} ${source.name}`;
  return { advice: `Change ${place} to ${ports}: ${command}`, command };
}

function adviseOnProgram({ namespace, resource, name }: Application, { onlyAt }: ClosedPort): Remedy {
  if (onlyAt !== undefined)
    return {
      advice: `Only its own pod reaches ${onlyAt}. Make the program listen on 0.0.0.0: most have a variable or an option for that, such as HOST or --bind.`,
    };
  const command = `bramble logs -n ${namespace} ${resource}/${name}`;
  return {
    advice: `If the program is no server, remove the port. Otherwise see why it does not listen: ${command}`,
    command,
  };
}
