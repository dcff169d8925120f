/**
 * Brings stored objects of custom kinds to another version, by the webhook that their definition names. Each object is
 * converted once for all readers, and again when it or the definition has changed.
 */

import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { parseObject } from "#api/parse-object.ts";
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import { causesText } from "#api/validation/cause.ts";
import { messageOf } from "#lib/errors.ts";
import { currentFormat } from "#migrations/contract/format.ts";
import { type Revision, revision } from "#store/types.ts";
import type { Extensions } from "../../extensions/extensions.ts";
import { callWebhook } from "../../extensions/webhook-call.ts";
import { decodeObject, encodeObject, splitStoredLines } from "../../storage/object-codec.ts";
import { encodeConversionReview, parseConversionResponse } from "./conversion-review.ts";

const timeoutSeconds = 30;
/** The response size limit: twice the largest object, because a conversion may double an object's size. */
const answerBytesMax = 8 * 1024 * 1024;
/** The size limit of each version's cache in characters, counting both original and converted objects. */
const knownLengthMax = 500_000;

/** A placeholder revision, because conversion webhooks do not need the real one. */
const noRevision: Revision = revision(0);

export class VersionConverter {
  readonly #extensions: Extensions;
  readonly #newUid: () => string;
  /** The cache of each version. A changed CRD creates new resources, and so starts with an empty cache. */
  readonly #known = new WeakMap<AnyResource, Known>();

  constructor(extensions: Extensions, newUid: () => string) {
    this.#extensions = extensions;
    this.#newUid = newUid;
  }

  /**
   * Converts stored objects to the API version `to`, keeping their order. Calls `stepAside` before waiting for the
   * webhook. Throws `ApiError`.
   */
  async convert(to: AnyResource, values: readonly string[], stepAside = () => {}): Promise<string[]> {
    const known = this.#known.getOrInsertComputed(to, () => new Known());
    const missing = [...new Set(values)].filter((value) => !isInVersion(value, to) && known.get(value) === undefined);
    if (missing.length > 0) {
      const batch = this.#callConversionWebhook(to, missing);
      for (const [index, value] of missing.entries()) known.put(value, awaitBatchElement(batch, index));
    }
    const converted = values.map((value) => known.get(value) ?? value);
    if (converted.some((value) => typeof value !== "string")) stepAside();
    return Promise.all(converted);
  }

  /** Converts an object between API versions, by the kind's webhook if it has one. Throws `ApiError`. */
  async convertObject(from: AnyResource, to: AnyResource, object: ApiObject): Promise<ApiObject> {
    if (from === to) return object;
    if (to.converter === undefined) {
      const stored = from.conversion?.toStored(object) ?? object;
      return to.conversion?.fromStored(stored) ?? stored;
    }
    const [value = ""] = await this.convert(to, [encodeObject(object)]);
    const { metadata, ...converted } = decodeObject(value, noRevision);
    const { resourceVersion } = object.metadata;
    return { ...converted, metadata: { ...metadata, resourceVersion } };
  }

  async #callConversionWebhook(to: AnyResource, values: readonly string[]): Promise<string[]> {
    const { converter } = to;
    const objects = values.map((value) => decodeObject(value, noRevision));
    const [first] = objects;
    if (converter === undefined || first === undefined) throw new Error("there is nothing to convert");
    try {
      const request = { uid: this.#newUid(), desiredAPIVersion: apiVersionOfResource(to), objects };
      const review = encodeConversionReview(converter.reviewVersions, request);
      if (review === undefined) throw new Error("no supported conversion review versions");
      const call = { review, timeoutSeconds, answerBytesMax, userAgent: "kube-apiserver-conversion" };
      const answer = await callWebhook(this.#extensions, converter.clientConfig, call);
      return parseConversionResponse(answer, request).map((object) => encodeObject(pruneUnknownFields(to, object)));
    } catch (cause) {
      if (converter.isOptional) return objects.map((object) => encodeObject(withApiVersion(to, object)));
      throw ApiError.internal(
        `conversion webhook for ${first.apiVersion}, Kind=${first.kind} failed: ${messageOf(cause)}`,
      );
    }
  }
}

/**
 * Changes only the `apiVersion`. This is the fallback for a kind that is being deleted: its webhook is often gone
 * already, but its objects must still be removed.
 */
function withApiVersion(to: AnyResource, object: ApiObject): ApiObject {
  const next = { ...object, apiVersion: apiVersionOfResource(to) };
  const parsed = parseObject(to, next);
  return parsed.ok ? parsed.value : next;
}

/** Removes the fields that the version does not have. */
function pruneUnknownFields(to: AnyResource, object: ApiObject): ApiObject {
  const parsed = parseObject(to, object);
  if (!parsed.ok) throw new Error(causesText(parsed.causes));
  return parsed.value;
}

/** Whether a stored value has the version `to`. A value of today's format begins with its type. */
function isInVersion(value: string, to: AnyResource): boolean {
  const apiVersion = apiVersionOfResource(to);
  if (value.startsWith(`${JSON.stringify({ kind: to.kind, apiVersion }).slice(0, -1)},`)) return true;
  return splitStoredLines(value).format < currentFormat && decodeObject(value, noRevision).apiVersion === apiVersion;
}

async function awaitBatchElement(batch: Promise<readonly string[]>, index: number): Promise<string> {
  const element = (await batch)[index];
  if (element === undefined) throw new Error("a conversion returns as many objects as it gets");
  return element;
}

/** Caches recent conversions by their input. Failed ones are dropped, so that the webhook is called again. */
class Known {
  readonly #converted = new Map<string, Promise<string> | string>();
  #length = 0;

  /** Returns the converted text, or a promise while the webhook has not answered. */
  get(value: string): Promise<string> | string | undefined {
    return this.#converted.get(value);
  }

  put(value: string, converted: Promise<string>): void {
    this.#converted.set(value, converted);
    this.#length += value.length;
    converted.then(
      (text) => {
        if (this.#converted.get(value) === converted) this.#converted.set(value, text);
        this.#shrink();
      },
      () => this.#forget(value),
    );
  }

  #shrink(): void {
    for (const oldest of this.#converted.keys()) {
      if (2 * this.#length <= knownLengthMax) return;
      this.#forget(oldest);
    }
  }

  #forget(value: string): void {
    if (this.#converted.delete(value)) this.#length -= value.length;
  }
}
