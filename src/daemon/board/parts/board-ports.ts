/** Connects the arbiter of the board's ports and the relay for IPv6. Their code is loaded for the first published port. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import { type TakenPort, takenPortsAnnotation, takenPortsReport } from "#api/services/taken-ports.ts";
import { messageOf } from "#lib/errors.ts";
import { Lazy } from "#lib/lazy.ts";
import type { PortArbiter } from "#network/board-ports/port-arbiter.ts";
import type { RefusalSubject } from "#network/kernel-support/ports.ts";
import type { PortClaim, PortGate, PortGrant } from "#network/services/port-claims.ts";
import { combineParts, type RunningPart, type SharedContext } from "#platform/board/board-part.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { writeDurably } from "#platform/host/write-durably.ts";

const conflictsFile = "port-conflicts.json";
const noConflicts = "[]";

interface BoardPortsEvents {
  readonly onGrants: () => void;
  readonly onWarning: (subject: RefusalSubject, reason: string, message: string) => void;
}

export class BoardPorts implements PortGate {
  readonly #context: SharedContext;
  readonly #events: BoardPortsEvents;
  readonly #work = new Lazy(() => this.#start());
  #arbiter: PortArbiter | undefined;
  #stored: string | undefined;
  /** What the board has served without a record of conflicts: `<pod uid>` and `<Service uid> 80/TCP`. */
  readonly #inherited = new Set<string>();
  #isolatedPods: readonly IsolatedPod[] | undefined;
  #hasFailed = false;
  #reported: string | undefined;

  private constructor(context: SharedContext, events: BoardPortsEvents) {
    this.#context = context;
    this.#events = events;
    context.desired.policies.subscribe(({ pods }) => {
      this.#isolatedPods = pods ?? this.#isolatedPods ?? [];
      this.#arbiter?.setIsolatedPods(this.#isolatedPods);
    });
  }

  static async open(context: SharedContext, events: BoardPortsEvents): Promise<BoardPorts> {
    const ports = new BoardPorts(context, events);
    ports.#stored = await readFile(ports.#path, "utf8").catch(() => undefined);
    // Without the record it is unknown who had a port first, so the pods and Services of the stored slice keep theirs.
    if (ports.#stored === undefined && context.desired.slice.value.isKnown) ports.#inheritPorts();
    else await ports.#createFile();
    return ports;
  }

  async settle(claims: readonly PortClaim[]): Promise<void> {
    const isNeeded = claims.length > 0 || (this.#stored ?? noConflicts) !== noConflicts;
    if (!isNeeded && this.#work.started === undefined) return this.#createFile();
    try {
      await this.#work.get();
    } catch (error) {
      if (this.#hasFailed) return;
      this.#hasFailed = true;
      this.#context.onError(error);
      this.#events.onGrants();
    }
    await this.#arbiter?.settle(claims);
  }

  /** If the arbiter cannot be loaded, as from a failed disk, all ports are granted. */
  grantOf(claim: PortClaim): PortGrant | undefined {
    return this.#hasFailed ? { spared: [] } : this.#arbiter?.grantOf(claim);
  }

  check(): void {
    this.#arbiter?.check();
  }

  stop(): Promise<void> {
    return this.#work.stop();
  }

  get #path(): string {
    return join(this.#context.board.directory.path, conflictsFile);
  }

  #inheritPorts(): void {
    const { slice, services } = this.#context.desired;
    for (const uid of slice.value.view.pods.keys()) this.#inherited.add(uid);
    let isFirst = true;
    services.subscribe(({ upserts }) => {
      if (!isFirst) return;
      isFirst = false;
      for (const { uid, ports } of upserts.filter((service) => service.uid !== undefined))
        for (const { protocol, port, nodePort = port } of ports)
          this.#inherited.add(`${uid} ${port}/${protocol}`).add(`${uid} ${nodePort}/${protocol}`);
    });
  }

  async #createFile(): Promise<void> {
    if (this.#stored !== undefined) return;
    this.#stored = noConflicts;
    await writeDurably(this.#path, noConflicts).catch((error: unknown) =>
      this.#context.log.warn("cannot create the record of port conflicts", { cause: messageOf(error) }),
    );
  }

  async #start(): Promise<RunningPart> {
    const { PortArbiter } = await import("#network/board-ports/port-arbiter.ts");
    const { createPortHolders } = await import("#platform/host/network/port-holders.ts");
    const { Ipv6Relay } = await import("#platform/host/network/ipv6-relay.ts");
    const { clock, log, health, board } = this.#context;
    const shared = { clock, log, health, address: board.identity.address };
    const relay = new Ipv6Relay(shared);
    const arbiter = new PortArbiter({
      ...shared,
      holders: createPortHolders(runCommand),
      stored: this.#stored,
      store: (text) => writeDurably(this.#path, text),
      isInherited: ({ subject: { uid }, port, protocol }) =>
        this.#inherited.has(uid) || this.#inherited.has(`${uid} ${port}/${protocol}`),
      nameOf: (subject) => this.#nameOf(subject),
      onGrants: this.#events.onGrants,
      onIpv6Ports: (ports) => relay.setPorts(ports),
      onTakenPorts: (ports) => this.#report(ports),
      onFinding: ({ subject, reason, message, remedy }) =>
        this.#events.onWarning(subject, reason, `${message}: ${remedy}`),
    });
    if (this.#isolatedPods !== undefined) arbiter.setIsolatedPods(this.#isolatedPods);
    this.#arbiter = arbiter;
    return combineParts(relay, arbiter);
  }

  #nameOf(subject: RefusalSubject): string {
    if (subject.kind === "Service") return `Service ${subject.namespace}/${subject.name}`;
    const metadata = this.#context.desired.slice.value.view.pods.get(subject.uid)?.metadata;
    return metadata === undefined ? "a pod" : `Pod ${metadata.namespace}/${metadata.name}`;
  }

  #report(ports: readonly TakenPort[]): void {
    const { node, desired, reporter } = this.#context;
    const text = ports.length === 0 ? "" : takenPortsReport.text(ports);
    const onNode = desired.slice.value.view.node(node)?.metadata.annotations?.[takenPortsAnnotation] ?? "";
    // A board that never had a conflict needs no annotation.
    if (text === this.#reported || (text === "" && this.#reported === undefined && onNode === "")) return;
    this.#reported = text;
    reporter.node.annotate({ [takenPortsAnnotation]: text });
  }
}
