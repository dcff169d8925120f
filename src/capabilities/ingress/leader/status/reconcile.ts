/** Writes the addresses of Ingresses to their status, and records events about their problems. */
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { LastingEvents } from "#controllers/lasting-events.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { epochMs } from "#lib/dates.ts";
import { certificateSecrets, ingressKey } from "../../contract/ingress-routes.ts";
import type { CertificateAuthority } from "../certificates/certificate-authority.ts";
import { planIngresses } from "./plan.ts";

const key = "all";
/** Batching delay: an Ingress often arrives before its Service, and boards often start together. */
const gatherMs = 1000;
/** The clock may be set while a timer runs. */
const recheckMsMax = 60 * 60_000;

/** Creates the status controller. `certificateFault` returns why browsers would distrust a certificate, if so. */
export function ingressController(
  context: ControllerContext,
  certificateFault: (secret: Secret, hosts: readonly string[]) => string | undefined,
  certificates: Pick<CertificateAuthority, "factsOf">,
): Controller {
  const { informers } = context;
  const ingresses = informers.for(ingressResource);
  const classes = informers.for(ingressClassResource);
  const nodes = informers.for(nodeResource);
  const services = informers.for(serviceResource);
  const secrets = informers.for(secretResource);
  const status = new StatusWriter(context, ingressResource);
  const events = new LastingEvents(new EventRecorder(context, "ingress"));
  /** The type of each event that has been reported, by its reason. */
  const types = new Map<string, "Normal" | "Warning">();

  async function reconcile(_key: string, signal: AbortSignal): Promise<Outcome> {
    const all = Array.from(ingresses.cache.values()).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const plan = planIngresses({
      ingresses: all,
      classes: Array.from(classes.cache.values()),
      nodes: Array.from(nodes.cache.values()),
      service: (name) => services.cache.get(name),
      secret: (name) => secrets.cache.get(name),
      certificateFault,
    });
    for (const { reason } of plan.problems) types.set(reason, "Warning");
    for (const { reason } of plan.notices) types.set(reason, "Normal");
    const byIngress = Map.groupBy([...plan.problems, ...plan.notices], ({ ingress }) => ingressKey(ingress));
    for (const ingress of all) {
      for (const [reason, type] of types) {
        const found = byIngress.get(ingressKey(ingress))?.filter((problem) => problem.reason === reason) ?? [];
        const message =
          found.length === 0 ? undefined : Array.from(new Set(found.map((problem) => problem.message))).join("; ");
        events.report(ingress, { type, reason }, message);
      }
    }
    for (const { ingress, status: next } of plan.statuses) await status.write(ingress, next, undefined, signal);
    // A certificate expires without a change of any object.
    const nowMs = epochMs(context.clock.now());
    const delays = all
      .flatMap(certificateSecrets)
      .flatMap((name) => secrets.cache.get(name) ?? [])
      .map((secret) => (certificates.factsOf(secret)?.validUntilMs ?? 0) - nowMs)
      .filter((delayMs) => delayMs > 0);
    return delays.length === 0 ? done : { kind: "after", delayMs: Math.min(recheckMsMax, ...delays) };
  }

  const keysIfAnyIngress = () => (ingresses.cache.size === 0 ? [] : [key]);
  return defineController(context, {
    name: "ingress",
    watches: [
      watch(ingresses, () => [key], gatherMs),
      watch(classes, keysIfAnyIngress, gatherMs),
      watch(nodes, keysIfAnyIngress, gatherMs),
      watch(services, keysIfAnyIngress, gatherMs),
      watch(secrets, keysIfAnyIngress, gatherMs),
    ],
    reconcile,
  });
}
