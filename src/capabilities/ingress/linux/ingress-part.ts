/** Serves Ingresses on a board: passes the board's Ingresses to its proxy, and reports the proxy's state. */
import { podsService } from "../../../agent/agent-services.ts";
import type { Ingress } from "../../../api/kinds/networking/ingress.ts";
import { ingressPortsAnnotation } from "../../../api/services/ingress-ports.ts";
import { serviceRangeOf } from "../../../api/services/service-range.ts";
import { type BoardPartContext, definePart, type RunningPart } from "../../../platform/board/board-part.ts";
import { IngressView } from "../board/ingress-view.ts";
import { certificateSecrets, nameOf } from "../contract/ingress-routes.ts";
import { IngressProxy, type ProxyProblem, type ProxyState } from "./ingress-proxy.ts";

/** An in-memory directory, because it holds private keys. */
export const ingressDirectory = "/run/bramble/ingress";

export const ingressPart = definePart({ name: "ingress", startsBefore: [podsService], start: startIngress });

async function startIngress(context: BoardPartContext): Promise<RunningPart> {
  const { board, desired, reporter } = context;
  const { node, address, serviceCidr } = board.identity;
  const view = new IngressView({ node, address });
  const proxy = await IngressProxy.open({
    clock: context.clock,
    health: context.health,
    log: context.log.with({ room: "ingress" }),
    directory: ingressDirectory,
    nameServer: `${serviceRangeOf(serviceCidr).dnsAddress}:53`,
    httpPort: board.ingressPorts.http || undefined,
    httpsPort: board.ingressPorts.https || undefined,
    onState: stateReporter(context, view),
  });
  // The proxy of an earlier process may still be serving Ingresses.
  if (proxy.ports.length > 0) reporter.node.annotate({ [ingressPortsAnnotation]: proxy.ports.join(",") });
  // The proxy of an earlier process keeps running until the Services are known.
  let hasServices = false;
  const want = () => hasServices && proxy.want(view.wanted);
  desired.followFleetPart((change) => view.fleetChanged(change) && want());
  desired.followSlice(({ objects }) => {
    view.sliceChanged(objects);
    want();
  });
  desired.services.subscribe((change) => {
    view.servicesChanged(change);
    hasServices = true;
    want();
  });
  return proxy;
}

/** Shows the ports on the Node, and each problem on the Ingresses that it concerns. */
function stateReporter({ node, reporter }: BoardPartContext, view: IngressView): (state: ProxyState) => void {
  let reported = "";
  return (state) => {
    const { ports } = state;
    const { served } = view;
    const problems = served.flatMap((ingress) =>
      problemsOf(ingress, state).map((problem) => ({ ingress, ...problem })),
    );
    const told = problems.map(({ ingress, message }) => [ingress.metadata.uid, message]);
    const text = JSON.stringify([ports, told, served.map(({ metadata }) => metadata.uid)]);
    if (text === reported) return;
    reported = text;
    // A board that never served an Ingress needs no annotation that says so.
    const shown = view.node?.metadata.annotations?.[ingressPortsAnnotation];
    if (ports.length > 0 || shown !== undefined) reporter.node.annotate({ [ingressPortsAnnotation]: ports.join(",") });
    for (const { ingress, reason, message } of problems) {
      const { apiVersion, kind, metadata } = ingress;
      const { name, namespace = "", uid = "" } = metadata;
      reporter.events.recordOf(
        { apiVersion, kind, name, namespace, uid },
        "Warning",
        reason,
        `board ${node}: ${message}`,
      );
    }
  };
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
  for (const secret of new Set(certificateSecrets(ingress))) {
    const fault = state.refusedCertificates.get(secret);
    if (fault !== undefined)
      problems.push({
        reason: "CertificateRefused",
        message: `browsers get a certificate that they do not trust, because haproxy refuses that of Secret ${secret} (${fault}): replace it`,
      });
  }
  return problems;
}
