/** One voter without its agent, in a process of its own. Its scheduler and controllers run only when a bench starts them. */
import { randomUUID } from "node:crypto";
import { createApiServer } from "#apiserver/api-server.ts";
import { ensureBootstrapObjects } from "#apiserver/bootstrap-objects.ts";
import { EventStore } from "#apiserver/events/event-store.ts";
import { createHttpListener } from "#apiserver/http/http-listener.ts";
import { serveHttp } from "#apiserver/http/serve-http.ts";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { parseEndpoint } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import { tuneHeap } from "#platform/host/heap-tuning.ts";
import { pinoLogger } from "#platform/host/pino-logger.ts";
import { secureRandom } from "#platform/host/secure-random.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import type { Member, ReplicatedStore, VoterId } from "#replication/ports.ts";
import { unusedServices } from "#test/support/apiserver/unused-services.ts";
import { openRealVoter } from "#test/support/platform/mqtt/real-voter.ts";
import { closedLoop } from "./closed-loop.ts";
import { LeaderWork } from "./leader-work.ts";
import { keysPerClient, valuesOf } from "./load-shape.ts";
import { type Order, openingSchema, orderSchema, type Report } from "./voter-protocol.ts";

// A bench that is interrupted leaves nothing behind.
process.once("disconnect", () => process.exit());
process.once("message", (message) => {
  open(message).catch(fail);
});

async function open(message: unknown): Promise<void> {
  const { fleet, id, directory, members, pki } = openingSchema.parse(message);
  const self = id as VoterId;
  const bootstrap = members.map((member): Member => ({ ...member, id: member.id as VoterId, role: "voter" }));
  const endpoint = parseEndpoint(bootstrap.find((member) => member.id === self)?.address ?? "");
  if (endpoint === undefined) throw new Error(`${id} is not among the members`);
  const logger = pinoLogger("error");
  const heap = tuneHeap(systemClock);
  heap.useLargeHeap();

  const voter = await openRealVoter({
    fleet,
    id: self,
    endpoint,
    directory,
    members: bootstrap,
    credentials: pki,
    logger,
    onFailure: fail,
  });
  const { store } = voter;
  const events = new EventStore(systemClock, secureRandom);
  const apiServer = createApiServer({
    kinds: builtInKinds,
    plugins: apiPlugins,
    store,
    events,
    clock: systemClock,
    random: systemRandom,
    log: logger,
    newUid: randomUUID,
  });
  const http = createHttpListener({
    tls: { certPem: pki.certificatePem, keyPem: pki.keyPem, caPem: pki.caPem },
    address: endpoint.host,
    port: 0,
    log: logger,
  });
  serveHttp(http, {
    ...unusedServices(),
    apiServer,
    build: { version: "0.0.0" },
    join: () => Promise.reject(new Error("nobody joins a fleet that is measured")),
    clock: systemClock,
    log: logger,
  });
  await http.listen();
  const work = new LeaderWork(apiServer, { clock: systemClock, random: systemRandom, log: logger }, pki.caPem);
  let termLed = 0;
  const asSystem = apiServer.asTransport({ user: "system:bench", groups: ["system:masters"] });
  store.onLeadership((leadership) => {
    if (leadership.role !== "leader") return;
    termLed = leadership.term;
    ensureBootstrapObjects(asSystem, apiPlugins, leadership.signal).then(
      () => tell({ type: "leads", term: leadership.term }),
      (error: unknown) => logger.warn("not leading any more", { cause: messageOf(error) }),
    );
  });
  const stop = async () => {
    heap.stop();
    await work.stop();
    await http.close();
    await events.close();
    await voter.close();
    process.disconnect?.();
  };
  const control = async (on: boolean) => {
    if (on) work.start(termLed, fail);
    else await work.stop();
    tell({ type: "controls", on });
  };
  process.on("message", (order) => {
    const parsed = orderSchema.parse(order);
    if (parsed.type === "stop") stop().catch(fail);
    else if (parsed.type === "control") control(parsed.on).catch(fail);
    else carryOut(store, parsed).catch(fail);
  });
  tell({ type: "up", apiPort: http.port });
}

async function carryOut(
  store: ReplicatedStore,
  order: Extract<Order, { readonly type: "load" | "fill" }>,
): Promise<void> {
  const valueAt = valuesOf(order.valueBytes);
  const put = (key: string, value: string) =>
    store.transact({ compares: [], mutations: [{ type: "put", key: `/registry/bench/${key}`, value }] });
  if (order.type === "load") {
    const act = (client: number, turn: number) => put(`${client}/${turn % keysPerClient}`, valueAt(client, turn));
    tell({ type: "loaded", figures: await closedLoop(order.clients, order, act) });
    return;
  }
  const atOnce = 64;
  for (let from = 0; from < order.objects; from += atOnce) {
    const count = Math.min(atOnce, order.objects - from);
    await Promise.all(
      Array.from({ length: count }, (_, offset) => put(`object-${from + offset}`, valueAt(offset, from))),
    );
  }
  tell({ type: "filled" });
}

function tell(report: Report): void {
  process.send?.(report);
}

function fail(error: unknown): void {
  tell({ type: "failed", message: messageOf(error) });
  process.exitCode = 1;
  process.disconnect?.();
}
