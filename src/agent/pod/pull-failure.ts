/** Explains why an image could not be pulled: the registry's own words, and what a person can do. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { splitImageName } from "#api/rules/images/image-name.ts";
import { formatLoginCommand, loginSecretPrefix } from "#api/rules/images/stored-login.ts";
import { messageOf } from "#lib/errors.ts";
import { FetchError, NoBuildError } from "../ports/images.ts";

export interface Puller {
  /** The board's architecture, `arm64`. */
  readonly arch: string;
  /** The pod that needs the image, if it can get a login through the API. */
  readonly pod?: Pick<Pod, "metadata" | "spec"> | undefined;
}

const noBuild = /no matching manifest|no match for platform|does not match the specified platform/i;
const missing =
  /manifest unknown|manifest for .* not found|name unknown|answers with status 404|failed to resolve .*: not found/i;
/** After a refusal, engines retry an "insecure" registry without TLS, and report only the second error. */
const refused =
  /unauthorized|authentication required|no basic auth credentials|denied|403 Forbidden|answers with status 40[13]|HTTP request to an HTTPS server/i;
const unreachable =
  /no such host|server misbehaving|connection refused|no route to host|network is unreachable|connection was lost|timeout|timed out|deadline exceeded/i;

/**
 * A failed pull has HTTP status 200 and only an error text. The text is always shown; the first matching pattern adds
 * advice.
 */
const explanations: readonly (readonly [answer: RegExp, explain: (host: string, puller: Puller) => string])[] = [
  [noBuild, (_, { arch }) => `the image has no build for this board's architecture, ${arch}`],
  [/no space left on device/i, () => "the board's disk has no space for it"],
  [missing, () => "the registry has no such image, tag or digest"],
  [refused, explainRefusal],
  [
    /signed by unknown authority/i,
    (host) => `this board does not trust the registry: copy its CA to /etc/docker/certs.d/${host}/ca.crt`,
  ],
  [
    /HTTP response to HTTPS client/i,
    (host) =>
      `the registry has no TLS: add ${host} to insecure-registries in /etc/docker/daemon.json, or for Podman mark it as insecure in /etc/containers/registries.conf`,
  ],
  [/not yet valid|has expired/i, () => "check the board's clock, and the registry's certificate"],
  [unreachable, (host) => `${host} cannot be reached from this board`],
];

function explainRefusal(host: string, { pod }: Puller): string {
  const { serviceAccountName = "default", imagePullSecrets = [] } = pod?.spec ?? {};
  if (pod === undefined || imagePullSecrets.some(({ name = "" }) => !name.startsWith(loginSecretPrefix)))
    return `${host} refuses access: check the pod's imagePullSecrets, and that the image exists`;
  const command = formatLoginCommand(host, {
    namespace: pod.metadata.namespace ?? "",
    serviceAccount: serviceAccountName,
  });
  return `${host} refuses access: check that the image exists. If it is private, run \`docker login ${host}\`, then \`${command}\``;
}

/** Describes a failed pull, with advice. `answer` is the error. */
export function describePullFailure(image: string, answer: unknown, puller: Puller, isLoaded = false): string {
  const text = messageOf(answer);
  const { registry } = splitImageName(image);
  const isExplained = answer instanceof FetchError && (answer.failure === "final" || isLoaded);
  const explain = isExplained ? undefined : explanations.find(([pattern]) => pattern.test(text))?.[1];
  const reason = explain === undefined ? "" : ` (${explain(registry, puller)})`;
  return `Failed to pull image "${image}"${isLoaded ? " from the boards that keep it" : ""}: ${text}${reason}`;
}

/**
 * Chooses between the errors of the agent's pull and of the engine's, which came after it. The engine may lack the agent's
 * proxy. If only the agent has reached the registry, that answer is the cause.
 */
export function chooseFailure(ofAgent: unknown, ofEngine: unknown): unknown {
  const answer = ofAgent === undefined ? "" : messageOf(ofAgent);
  const isHidden = [missing, refused].some((pattern) => pattern.test(answer)) && unreachable.test(messageOf(ofEngine));
  return isHidden ? new Error(answer, { cause: ofEngine }) : ofEngine;
}

/** Whether the image itself or its credentials are at fault, and not this board or its link. */
export function isFaultOfImage(answer: unknown): boolean {
  if (answer instanceof FetchError) return answer instanceof NoBuildError;
  return [noBuild, missing, refused].some((pattern) => pattern.test(messageOf(answer)));
}

export function isOutOfSpace(answer: string): boolean {
  return /no space left on device/i.test(answer);
}
