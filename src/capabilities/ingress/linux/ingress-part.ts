/** Serves Ingresses on a board: passes the board's Ingresses to its proxy, and reports the proxy's state. */
import { hostname } from "node:os";
import { podsService } from "#agent/agent-services.ts";
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { type BoardPartContext, combineParts, definePart, type RunningPart } from "#platform/board/board-part.ts";
import { IngressView } from "../board/ingress-view.ts";
import { certificateSecrets, ingressKey } from "../contract/ingress-routes.ts";
import { readTakenNames } from "../contract/local-names.ts";
import { IngressProxy, type ProxyProblem, type ProxyState } from "./ingress-proxy.ts";
import type { NameAnnouncer } from "./name-announcer.ts";

/** An in-memory directory, because it holds private keys. */
export const ingressDirectory = "/run/bramble/ingress";

/** The interval at which the announcer notices a changed network interface. */
const checkNamesEveryMs = 10_000;

const namesNotAnnounced: Fault = {
  reason: "NamesNotAnnounced",
  message: "the board cannot announce the .local names of Ingresses",
  remedy: "if Avahi runs on it, set disallow-other-stacks=no in /etc/avahi/avahi-daemon.conf",
  condition: "Degraded",
};

export const ingressPart = definePart({ name: "ingress", startsBefore: [podsService], start: startIngress });

async function startIngress(context: BoardPartContext): Promise<RunningPart> {
  const { board, desired, reporter } = context;
  const { node, address, podCidr, serviceCidr } = board.identity;
  const serviceRange = serviceRangeOf(serviceCidr);
  const view = new IngressView({ node, address, hostName: hostname() });
  const names = announceNames(context, view, () => proxy.ports);
  const reportState = createStateReporter(context, view);
  const proxy: IngressProxy = await IngressProxy.open({
    clock: context.clock,
    health: context.health,
    log: context.log.with({ room: "ingress" }),
    directory: ingressDirectory,
    boardAddress: address,
    nameServer: `${serviceRange.dnsAddress}:53`,
    fleetRanges: [podCidr, serviceRange.cidr],
    httpPort: board.ingressPorts.http || undefined,
    httpsPort: board.ingressPorts.https || undefined,
    onState(state) {
      reportState(state);
      names.wake();
    },
  });
  // Report the ports at once, because the proxy of an earlier process may still be serving Ingresses.
  if (proxy.ports.length > 0) reporter.node.annotate({ [ingressPortsAnnotation]: proxy.ports.join(",") });
  // The proxy of an earlier process keeps running until the Services are known.
  let hasServices = false;
  const updateDesiredProxy = () => {
    if (!hasServices) return;
    proxy.setWanted(view.wanted);
    names.wake();
  };
  desired.followFleetPart((change) => view.fleetChanged(change) && updateDesiredProxy());
  desired.followSlice(({ objects }) => {
    view.sliceChanged(objects);
    updateDesiredProxy();
  });
  desired.services.subscribe((change) => {
    view.servicesChanged(change);
    hasServices = true;
    updateDesiredProxy();
  });
  return combineParts(proxy, names);
}

/** Loads and runs the announcer once a host in `.local` exists. */
function announceNames(context: BoardPartContext, view: IngressView, ports: () => readonly number[]) {
  let announcer: NameAnnouncer | undefined;
  const wake = (): void => loop.wake();
  const reconcile = async () => {
    const isNeeded = view.localSites.length > 0;
    if (isNeeded || readTakenNames(view.node).length > 0)
      announcer ??= new (await import("./name-announcer.ts")).NameAnnouncer(context, view, wake);
    await announcer?.update(ports());
    return { againMs: isNeeded ? checkNamesEveryMs : undefined };
  };
  const loop: PartLoop = new PartLoop({ name: "local-names", failure: namesNotAnnounced, reconcile }, context);
  return {
    wake,
    async stop() {
      await loop.stop();
      announcer?.stop();
    },
  };
}

/** Shows the ports on the Node, and each problem on the Ingresses that it concerns. */
function createStateReporter({ node, reporter }: BoardPartContext, view: IngressView): (state: ProxyState) => void {
  let reported = "";
  return (state) => {
    const { ports } = state;
    const { served } = view;
    const problems = served.flatMap((ingress) =>
      proxyProblemsForIngress(ingress, state).map((problem) => ({ ingress, ...problem })),
    );
    const told = problems.map(({ ingress, message }) => [ingress.metadata.uid, message]);
    const text = JSON.stringify([ports, told, served.map(({ metadata }) => metadata.uid)]);
    if (text === reported) return;
    reported = text;
    // A board that has never served an Ingress gets no empty annotation.
    const shown = view.node?.metadata.annotations?.[ingressPortsAnnotation];
    if (ports.length > 0 || shown !== undefined) reporter.node.annotate({ [ingressPortsAnnotation]: ports.join(",") });
    for (const { ingress, reason, message } of problems) {
      const { apiVersion, kind, metadata } = ingress;
      const { name, namespace = "", uid = "" } = metadata;
      reporter.events.recordForSubject(
        { apiVersion, kind, name, namespace, uid },
        "Warning",
        reason,
        `board ${node}: ${message}`,
      );
    }
  };
}

/** Returns the problem of the whole proxy, if any, and the problems of this Ingress. */
export function proxyProblemsForIngress(ingress: Ingress, state: ProxyState): readonly ProxyProblem[] {
  const problems = state.problem === undefined ? [] : [state.problem];
  const refusal = state.refusedIngresses.get(ingressKey(ingress));
  if (refusal !== undefined)
    problems.push({
      reason: "IngressRefused",
      message: `requests get 503, because the proxy refuses Ingress ${ingressKey(ingress)} (${refusal}): correct or remove the annotation or rule that this names`,
    });
  for (const secret of new Set(certificateSecrets(ingress))) {
    const fault = state.refusedCertificates.get(secret);
    if (fault !== undefined)
      problems.push({
        reason: "CertificateRefused",
        message: `browsers get a certificate that they do not trust, because haproxy refuses the certificate in Secret ${secret} (${fault}): replace it`,
      });
  }
  return problems;
}
