/** Orders the certificates of Ingresses that name an issuer, and puts them into the Secrets that the Ingresses name. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { base64OfText } from "#api/meta/base64.ts";
import { formatTime } from "#api/meta/time.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { isAlreadyExists, isConflict, isMissing, isNamespaceTerminating } from "#client/refusal.ts";
import { LastingEvents } from "#controllers/lasting-events.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { findIngressClass } from "../../contract/ingress-class.ts";
import { readClassThumbprint, thumbprintAnnotation } from "../../contract/ordered-certificates.ts";
import { type CertificateAuthority, OrderError } from "./certificate-authority.ts";
import {
  addFailedOrder,
  type FailedOrders,
  failedOrdersMap,
  listForgottenOrders,
  patchFailedOrders,
  readFailedOrders,
} from "./failed-orders.ts";
import {
  type CertificatePlan,
  ingressesOrderingSecret,
  listServedIngresses,
  newCertificateSecret,
  planCertificate,
  renewalTimeMs,
  secretsOrderedFor,
} from "./plan.ts";
import { issuerNamespace, readIssuer } from "./read-issuer.ts";

/** The Secret with the fleet's ACME account key, which is used for all authorities. */
const account = { namespace: issuerNamespace, name: "acme-account" };
const accountField = "account.key";

/** Batching delay: a manifest often creates an Ingress, its Secret and its issuer together. */
const gatherMs = 1_000;
const clockCheckMs = 60_000;
const concurrentOrdersMax = 2;

interface OrderContext {
  /** `<namespace>/<name>` of the Secret. */
  readonly key: string;
  /** The Secret as it was when the order was planned. */
  readonly secret: Secret | undefined;
  readonly wanting: readonly Ingress[];
  readonly accountKey: string;
  readonly boards: readonly string[];
}

/** Creates the certificate controller. `timeMs` returns undefined while the clock may be wrong. */
export function ingressCertificatesController(
  context: ControllerContext,
  authority: CertificateAuthority,
  timeMs: () => number | undefined,
): Controller {
  const { client, informers } = context;
  const ingresses = informers.for(ingressResource);
  const classes = informers.for(ingressClassResource);
  const secrets = informers.for(secretResource);
  const configMaps = informers.for(configMapResource);
  const recorder = new EventRecorder(context, "ingress-certificates");
  const refusals = new LastingEvents(recorder);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const all = listServedIngresses(ingresses.cache.list(), classes.cache.list());
    const wanting = ingressesOrderingSecret(key, all);
    if (wanting.length === 0) return done;
    const nowMs = timeMs();
    if (nowMs === undefined) return { kind: "after", delayMs: clockCheckMs };
    const secret = secrets.cache.get(key);
    const plan = planCertificate({
      key,
      ingresses: all,
      issuer: (name) => {
        const place = `${issuerNamespace}/${name}`;
        return readIssuer(name, configMaps.cache.get(place), secrets.cache.get(place), authority.textOf);
      },
      secret,
      facts: secret && authority.factsOf(secret),
      failed: cachedFailedOrders(key),
      nowMs,
    });
    const refusal = plan.kind === "refuse" ? `no certificate is ordered, because ${plan.reason}` : undefined;
    for (const ingress of wanting)
      refusals.report(ingress, { type: "Warning", reason: "CertificateNotOrdered" }, refusal);
    if (plan.kind === "refuse") return done;
    if (plan.kind === "wait") return plan.recheckMs === undefined ? done : { kind: "after", delayMs: plan.recheckMs };

    const accountKey = await ensureAccount(signal);
    await publishThumbprint(wanting, accountKey, signal);
    const boards = wanting.flatMap(({ status }) => (status.loadBalancer.ingress ?? []).flatMap(({ ip }) => ip ?? []));
    // Wait until a board's proxy can answer the ACME challenge. The Ingress's status changes once one is listening.
    if (boards.length === 0) return done;
    return orderCertificate(plan, { key, secret, wanting, accountKey, boards: Array.from(new Set(boards)) }, signal);
  }

  async function orderCertificate(
    { issuer, hosts, asked }: Extract<CertificatePlan, { kind: "order" }>,
    { key, secret, wanting, accountKey, boards }: OrderContext,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const record = (type: "Normal" | "Warning", reason: string, message: string) => {
      for (const ingress of wanting) recorder.record(ingress, { type, reason, message });
    };
    const { host } = new URL(issuer.directory);
    try {
      const { certificate, key: privateKey } = await authority.order({ issuer, accountKey, hosts, boards }, signal);
      const data = { "tls.crt": base64OfText(certificate), "tls.key": base64OfText(privateKey) };
      const next = newCertificateSecret(key, issuer, data);
      const written = await writeSecret(key, secret, next, signal);
      await secrets.whenCaughtUp(written.metadata.resourceVersion, signal);
      if (cachedFailedOrders(key) !== undefined) await saveFailedOrders(patchFailedOrders(key, undefined), signal);
      const facts = authority.factsOf(written);
      const renewal = facts === undefined ? "" : `; it will be renewed on ${formatTime(renewalTimeMs(facts))}`;
      record(
        "Normal",
        "CertificateIssued",
        `Secret ${key} has a certificate of ${host} for ${hosts.join(", ")}${renewal}`,
      );
      return { kind: "after", delayMs: 0 };
    } catch (error) {
      if (signal.aborted || !(error instanceof OrderError)) throw error;
      const nowMs = timeMs() ?? epochMs(context.clock.now());
      const failed = addFailedOrder(cachedFailedOrders(key), asked, nowMs, error.notBeforeMs);
      await saveFailedOrders(patchFailedOrders(key, { failed, reason: error.message }), signal);
      record(
        "Warning",
        "CertificateFailed",
        `there is no new certificate from ${host}, because ${error.message}. Next attempt: ${formatTime(failed.retryAtMs)}`,
      );
      return { kind: "after", delayMs: gatherMs };
    }
  }

  /**
   * Writes the certificate's Secret, unless a user has created or changed it during the order. Other failures, such as
   * a quota, throw `OrderError`. That delays the next order, because authorities limit orders.
   */
  async function writeSecret(
    key: string,
    secret: Secret | undefined,
    next: Secret,
    signal: AbortSignal,
  ): Promise<Secret> {
    try {
      return secret === undefined
        ? await client.create(secretResource, next, signal)
        : await client.update(secretResource, withExistingMetadata(secret, next), signal);
    } catch (error) {
      if (signal.aborted || isStaleSecretError(error) || isNamespaceTerminating(error)) throw error;
      throw new OrderError(`Secret ${key} cannot be written (${messageOf(error)})`);
    }
  }

  /** Returns the key of the fleet's ACME account, and creates the key if there is no usable one. */
  async function ensureAccount(signal: AbortSignal): Promise<string> {
    const known = await client.find(secretResource, account, signal);
    const key = authority.textOf(known?.data?.[accountField] ?? "");
    if (authority.thumbprintOf(key) !== undefined) return key;
    const made = authority.makeAccountKey();
    const data = { ...known?.data, [accountField]: base64OfText(made) };
    if (known === undefined) {
      const secret = { apiVersion: "v1", kind: "Secret", metadata: account, type: "Opaque", data } as const;
      await client.create(secretResource, secret, signal);
    } else await client.update(secretResource, { ...known, data }, signal);
    return made;
  }

  /** Publishes the account's thumbprint, with which every board's proxy can answer ACME challenges. */
  async function publishThumbprint(
    wanting: readonly Ingress[],
    accountKey: string,
    signal: AbortSignal,
  ): Promise<void> {
    const thumbprint = authority.thumbprintOf(accountKey);
    const all = Array.from(classes.cache.values());
    for (const each of new Set(wanting.map((ingress) => findIngressClass(ingress, all)))) {
      if (each === undefined || readClassThumbprint(each) === thumbprint) continue;
      const patch = { metadata: { annotations: { [thumbprintAnnotation]: thumbprint } } };
      const patched = await client.mergePatch(ingressClassResource, each.metadata, patch, signal);
      await classes.whenCaughtUp(patched.metadata.resourceVersion, signal);
    }
  }

  const cachedFailures = () => configMaps.cache.get(objectKey({ metadata: failedOrdersMap }))?.data;

  function cachedFailedOrders(key: string): FailedOrders | undefined {
    return readFailedOrders(cachedFailures(), key);
  }

  /** Applies a merge patch to the records of failed orders, and deletes those that are no longer needed. */
  async function saveFailedOrders(patch: Record<string, string | null>, signal: AbortSignal): Promise<void> {
    const forgotten = listForgottenOrders(cachedFailures(), all(), timeMs() ?? 0);
    const data = Object.assign({}, ...forgotten.map((key) => patchFailedOrders(key, undefined)), patch);
    if ((await client.find(configMapResource, failedOrdersMap, signal)) === undefined) {
      // Another failed order may be creating the ConfigMap at the same time.
      await client.create(configMapResource, emptyFailures, signal).catch((error) => {
        if (!isAlreadyExists(error)) throw error;
      });
    }
    const written = await client.mergePatch(configMapResource, failedOrdersMap, { data }, signal);
    await configMaps.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  const orderedSecretKeys = (each: Iterable<Ingress>) => Array.from(each).flatMap(secretsOrderedFor);
  const all = () => orderedSecretKeys(ingresses.cache.values());
  return defineController(context, {
    name: "ingress-certificates",
    concurrency: concurrentOrdersMax,
    watches: [
      watch(ingresses, (change) => orderedSecretKeys(oldAndNewObjects(change)), gatherMs),
      watch(classes, all, gatherMs),
      watch(
        secrets,
        ({ key }) => (key.startsWith(`${issuerNamespace}/`) || all().includes(key) ? all() : []),
        gatherMs,
      ),
      watch(configMaps, ({ key }) => (isIssuerKey(key) ? all() : []), gatherMs),
    ],
    reconcile,
  });
}

const emptyFailures = { apiVersion: "v1", kind: "ConfigMap", metadata: failedOrdersMap } as const;

function isIssuerKey(key: string): boolean {
  return key.startsWith(`${issuerNamespace}/`) && key !== objectKey({ metadata: failedOrdersMap });
}

/** Whether the error means that the Secret has changed since the certificate was ordered. */
function isStaleSecretError(error: unknown): boolean {
  return isConflict(error) || isAlreadyExists(error) || isMissing(error);
}

/** Returns `next` with the existing Secret's metadata, to keep labels and annotations that others have added. */
function withExistingMetadata({ metadata }: Secret, next: Secret): Secret {
  const annotations = { ...metadata.annotations, ...next.metadata.annotations };
  return { ...next, metadata: { ...metadata, annotations } };
}
