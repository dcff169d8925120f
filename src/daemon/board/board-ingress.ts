/** Serves Ingresses on a board: connects what the board is told of them to its proxy, and reports how that goes. */
import type { Agent } from "../../agent/start-agent.ts";
import type { Ingress } from "../../api/kinds/networking/ingress.ts";
import { ingressPortsAnnotation } from "../../api/rules/ingress/ingress-class.ts";
import { nameOf, secretsOfIngress } from "../../api/rules/ingress/ingress-routes.ts";
import type { BoardServiceChange } from "../../api/services/board-service.ts";
import { IngressView } from "../../ingress/ingress-view.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Logger } from "../../lib/logger.ts";
import { IngressProxy, type ProxyProblem, type ProxyState } from "../../platform/ingress/ingress-proxy.ts";
import type { SliceObject } from "../../protocol/board-link.ts";
import type { FleetChange } from "../../protocol/fleet-part.ts";
import type { ServiceConsumer } from "./board-services.ts";

/** In memory, since private keys are there. */
export const ingressDirectory = "/run/bramble/ingress";

export interface BoardIngressOptions {
  readonly node: string;
  readonly address: string;
  readonly ports: IngressPorts;
  /** The address of the fleet's name server. */
  readonly dnsAddress: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** Undefined until the agent has started. */
  readonly agent: () => Pick<Agent, "setAnnotations" | "recordEvent"> | undefined;
}

/** 0 for none. */
export interface IngressPorts {
  readonly http: number;
  readonly https: number;
}

export class BoardIngress implements ServiceConsumer {
  readonly name = "ingress";
  readonly #options: BoardIngressOptions;
  readonly #view: IngressView;
  readonly #proxy: IngressProxy;
  /** The proxy of an earlier process goes on until the Services are known. */
  #hasServices = false;
  #reported = "";

  private constructor(options: BoardIngressOptions, proxy: IngressProxy) {
    this.#options = options;
    this.#view = new IngressView(options);
    this.#proxy = proxy;
  }

  static async start(options: BoardIngressOptions): Promise<BoardIngress> {
    const { ports, dnsAddress, clock, log } = options;
    const proxy = await IngressProxy.open({
      directory: ingressDirectory,
      nameServer: `${dnsAddress}:53`,
      httpPort: ports.http || undefined,
      httpsPort: ports.https || undefined,
      clock,
      log,
      onState: (state) => started.#report(state),
    });
    const started = new BoardIngress(options, proxy);
    return started;
  }

  /** For the board's Node: where an earlier process has left Ingresses served. */
  get annotations(): Readonly<Record<string, string>> {
    const { ports } = this.#proxy;
    return ports.length === 0 ? {} : { [ingressPortsAnnotation]: ports.join(",") };
  }

  fleetChanged(change: FleetChange): void {
    if (this.#view.fleetChanged(change)) this.#want();
  }

  sliceChanged(objects: readonly SliceObject[]): void {
    this.#view.sliceChanged(objects);
    this.#want();
  }

  update(change: BoardServiceChange): void {
    this.#view.servicesChanged(change);
    this.#hasServices = true;
    this.#want();
  }

  /** Leaves the proxy running. */
  stop(): Promise<void> {
    return this.#proxy.stop();
  }

  #want(): void {
    if (this.#hasServices) this.#proxy.want(this.#view.wanted);
  }

  #report(state: ProxyState): void {
    const { ports } = state;
    const { agent, log, node } = this.#options;
    const { served } = this.#view;
    const problems = served.flatMap((ingress) =>
      problemsOf(ingress, state).map((problem) => ({ ingress, ...problem })),
    );
    const told = problems.map(({ ingress, message }) => [ingress.metadata.uid, message]);
    const reported = JSON.stringify([ports, told, served.map(({ metadata }) => metadata.uid)]);
    if (reported === this.#reported) return;
    this.#reported = reported;
    // A board that never served an Ingress needs no annotation that says so.
    const shown = this.#view.node?.metadata.annotations?.[ingressPortsAnnotation];
    if (ports.length > 0 || shown !== undefined) agent()?.setAnnotations({ [ingressPortsAnnotation]: ports.join(",") });
    for (const [message, reason] of new Map(problems.map(({ message, reason }) => [message, reason])))
      log.warn("this board cannot serve Ingresses as it should", { reason, message });
    for (const { ingress, reason, message } of problems) {
      const { apiVersion, kind, metadata } = ingress;
      const { name, namespace = "", uid = "" } = metadata;
      agent()?.recordEvent({ apiVersion, kind, name, namespace, uid }, "Warning", reason, `board ${node}: ${message}`);
    }
  }
}

/** The problem of the whole proxy, and those of this Ingress alone. */
export function problemsOf(ingress: Ingress, state: ProxyState): readonly ProxyProblem[] {
  const problems = state.problem === undefined ? [] : [state.problem];
  const refusal = state.refusedIngresses.get(nameOf(ingress));
  if (refusal !== undefined)
    problems.push({
      reason: "IngressRefused",
      message: `requests get 503, because the proxy refuses Ingress ${nameOf(ingress)} (${refusal}): correct or remove the annotation or rule that this names`,
    });
  for (const secret of new Set(secretsOfIngress(ingress))) {
    const fault = state.refusedCertificates.get(secret);
    if (fault !== undefined)
      problems.push({
        reason: "CertificateRefused",
        message: `browsers get a certificate that they do not trust, because haproxy refuses that of Secret ${secret} (${fault}): replace it`,
      });
  }
  return problems;
}
