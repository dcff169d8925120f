/** Posts a review to a webhook, as its `clientConfig` says, and returns the text of the answer. */
import type { WebhookClientConfig } from "#api/kinds/admissionregistration/webhook-client-config.ts";
import { type Extension, ExtensionError } from "./extension.ts";
import type { Extensions } from "./extensions.ts";

export interface WebhookCall {
  /** The review as JSON text. */
  readonly review: string;
  readonly timeoutSeconds: number;
  /** Whether to send the timeout as a query parameter. */
  readonly tellsTimeout?: boolean;
  /** The User-Agent that Kubernetes sends to this type of webhook. */
  readonly userAgent: string;
  /** The size limit of the response; by default that of other extensions. */
  readonly answerBytesMax?: number;
}

/** A webhook call failed or returned an error status. The message is the same as in Kubernetes. */
export class WebhookCallError extends Error {
  override readonly name = "WebhookCallError";
}

/** POSTs a review and returns the response text. Throws `WebhookCallError`, or the signal's abort reason. */
export async function callWebhook(
  extensions: Extensions,
  clientConfig: WebhookClientConfig,
  { review, timeoutSeconds, tellsTimeout = false, userAgent, answerBytesMax }: WebhookCall,
  signal?: AbortSignal,
): Promise<string> {
  const { extension, path } = targetOf(clientConfig);
  try {
    const { status, body } = await extensions.call(
      extension,
      {
        method: "POST",
        path: tellsTimeout ? `${path}?timeout=${timeoutSeconds}s` : path,
        headers: { "content-type": "application/json", accept: "application/json", "user-agent": userAgent },
        body: review,
        timeoutMs: timeoutSeconds * 1000,
        ...(answerBytesMax !== undefined && { answerBytesMax }),
      },
      signal,
    );
    if (status < 200 || status > 299) throw new WebhookCallError(statusText(status, body.toString()));
    return body.toString();
  } catch (thrown) {
    if (!(thrown instanceof ExtensionError)) throw thrown;
    throw new WebhookCallError(`${thrown.request}: ${thrown.message}`, { cause: thrown });
  }
}

function targetOf({ url, service, caBundle }: WebhookClientConfig): {
  readonly extension: Extension;
  readonly path: string;
} {
  if (service !== undefined) {
    const { namespace, name, port, path = "" } = service;
    return { extension: { place: { type: "service", namespace, name, port }, caBundle }, path: path || "/" };
  }
  const place = { type: "url", url: url ?? "" } as const;
  // The request path is appended to the URL, so add "/" only if the URL has no path.
  const hasPath = /^https:\/\/[^/]+\/./iu.test(place.url);
  return { extension: { place, caBundle }, path: hasPath ? "" : "/" };
}

const shownMax = 200;

/** Describes an HTTP error status with the words of Kubernetes' Go client. */
function statusText(status: number, body: string): string {
  if (status === 404) return "the server could not find the requested resource";
  const shown = JSON.stringify(body.trim().slice(0, shownMax));
  return `an error on the server (${shown}, status ${status}) has prevented the request from succeeding`;
}
