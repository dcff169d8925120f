/** Warns after an apply if boards leave ports of the applied objects to other programs. */
import { z } from "zod";
import { serviceResource } from "#api/kinds/service.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import {
  formatPorts,
  portTakenError,
  portTakenRemedy,
  type TakenPort,
  takenPortsReport,
} from "#api/services/taken-ports.ts";
import { ApiClient } from "#client/api-client.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";

/** The time that boards get to check new ports. Later findings show in `bramble status`. */
const checkMs = 2_000;

const protocol = z.string().default("TCP");
const serviceSchema = z.object({
  type: z.enum(["NodePort", "LoadBalancer"]),
  ports: z.array(z.object({ protocol, port: z.number(), nodePort: z.number().optional() })),
});
const podSchema = z.object({
  containers: z.array(
    z.object({ ports: z.array(z.object({ protocol, hostPort: z.number().optional() })).default([]) }),
  ),
});
const workloadSchema = z.object({ template: z.object({ spec: podSchema }) }).transform(({ template }) => template.spec);

interface BoardReport {
  /** Its name or its address. */
  readonly board: string;
  readonly taken: readonly TakenPort[];
}

export async function warnOfTakenPorts(
  session: ObjectSession,
  applied: readonly { readonly before: PlainObject | undefined; readonly after: PlainObject }[],
): Promise<void> {
  const wanted = new Set(applied.flatMap(({ after }) => listBoardPorts(after)));
  if (wanted.size === 0) return;
  const hasNewPorts = applied.some(
    ({ before, after }) => !sameJson(listBoardPorts(after), before === undefined ? [] : listBoardPorts(before)),
  );
  const read = async () =>
    (await readNodes(session)) ??
    readServices(
      session,
      applied.map(({ after }) => after),
    );
  let reports = await read();
  if (hasNewPorts && reports.length > 0) {
    await session.io.pause(checkMs);
    reports = await read();
  }
  for (const report of reports) {
    const taken = report.taken.filter((each) => wanted.has(`${each.port}/${each.protocol}`));
    for (const [holder, ports] of Map.groupBy(taken, (each) => each.holder)) {
      const finding = `board ${report.board} leaves ${formatPorts(ports)} to ${holder}`;
      session.io.err(`Warning: ${finding}: ${portTakenRemedy}\n`);
    }
  }
}

/** Undefined for a user who may not list Nodes. */
async function readNodes(session: ObjectSession): Promise<readonly BoardReport[] | undefined> {
  const reply = await session.reply({ method: "GET", path: "/api/v1/nodes" });
  if (reply.status !== 200) return undefined;
  return parsePlainList(reply.body).items.map((node) => ({
    board: node.metadata.name ?? "",
    taken: takenPortsReport.read(node).value ?? [],
  }));
}

/** The status of a LoadBalancer has the same findings without their holders. One without addresses gives an empty report. */
async function readServices(session: ObjectSession, objects: readonly PlainObject[]): Promise<readonly BoardReport[]> {
  const reports: BoardReport[] = [];
  for (const object of objects.filter(({ kind }) => kind === "Service")) {
    if (serviceSchema.safeParse(object["spec"]).data?.type !== "LoadBalancer") continue;
    const { name = "", namespace = "" } = object.metadata;
    // The apply has succeeded, also for a user who may not read the Service.
    const service = await new ApiClient(session.api).find(serviceResource, { name, namespace }).catch(() => undefined);
    const entries = service?.status.loadBalancer.ingress ?? [];
    if (entries.length === 0) reports.push({ board: "", taken: [] });
    for (const { ip = "", ports = [] } of entries) {
      const taken = ports.filter(({ error }) => error === portTakenError);
      reports.push({
        board: ip,
        taken: taken.map(({ port, protocol }) => ({ port, protocol, holder: "another program" })),
      });
    }
  }
  return reports;
}

/** The ports that the object asks of boards, such as `53/UDP`. */
function listBoardPorts(object: PlainObject): readonly string[] {
  const service = object.kind === "Service" ? serviceSchema.safeParse(object["spec"]).data : undefined;
  const pod = z.union([podSchema, workloadSchema]).safeParse(object["spec"]).data;
  const ports = [
    ...(service?.type === "LoadBalancer" ? service.ports : []),
    ...(service?.ports ?? []).map((each) => ({ ...each, port: each.nodePort })),
    ...(pod?.containers ?? []).flatMap((each) => each.ports).map((each) => ({ ...each, port: each.hostPort })),
  ];
  return ports.filter(({ port = 0 }) => port > 0).map((each) => `${each.port}/${each.protocol}`);
}
