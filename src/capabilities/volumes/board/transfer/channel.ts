/** One board's end of a copy's link: the greeting, messages, heartbeats, and the exchange of errors. */
import { type Clock, endsWithin, startDeadline } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { badPeerError, CopyError } from "./copy-error.ts";
import { ByteReader, emptyFrame, MessageWriter, readMessages } from "./frames.ts";
import { type Message, type Received, wireVersion } from "./messages.ts";
import type { CopyLink } from "./ports.ts";

/** The first bytes on a link, followed by one version byte. This format is the same in every release. */
const greeting = Buffer.from("bramble-copy");
const heartbeatMs = 10_000;
const silenceMsMax = 45_000;
/** The wait before closing: closing a socket with unread input resets it, which may lose the last message. */
const lingerMs = 2_000;

export class Channel {
  readonly writer = new MessageWriter((frame) => this.write(frame));
  /** Aborts with the cause when the transfer cannot continue. */
  readonly signal: AbortSignal;
  sentBytes = 0;
  readonly #link: CopyLink;
  readonly #clock: Clock;
  readonly #onBytes: (count: number) => void;
  readonly #failure = new AbortController();
  readonly #reading: Promise<void>;
  /** Hands messages to the reader one at a time, so that a slow disk slows down the sending board. */
  #taker = Promise.withResolvers<(received: Received) => void>();
  #isClosing = false;
  #cancelBeat = () => {};
  #cancelSilence = () => {};

  /** `onBytes` is called with the number of bytes sent or received. */
  constructor(link: CopyLink, clock: Clock, signal: AbortSignal, onBytes: (count: number) => void) {
    this.#onBytes = onBytes;
    this.#link = link;
    this.#clock = clock;
    this.signal = AbortSignal.any([signal, this.#failure.signal]);
    this.#sendHeartbeats(Buffer.concat([greeting, Uint8Array.of(wireVersion)]));
    this.#reading = this.#runReadLoop().catch((thrown: unknown) => this.#abortWithError(thrown));
  }

  async write(bytes: Uint8Array): Promise<void> {
    this.signal.throwIfAborted();
    this.sentBytes += bytes.length;
    this.#onBytes(bytes.length);
    await untilAborted(
      this.#link.write(bytes).catch(async (thrown: unknown) => {
        // Wait briefly for the other board's last message, which may explain the failure.
        await endsWithin(this.#clock, lingerMs, this.#reading);
        throw linkLostError(thrown);
      }),
      this.signal,
    );
  }

  /** Sends the message now, together with all buffered ones. */
  async send(message: Message, payload?: Uint8Array): Promise<void> {
    await this.writer.put(message, payload);
    await this.writer.flush();
  }

  next(): Promise<Received> {
    return untilAborted(new Promise((resolve) => this.#taker.resolve(resolve)), this.signal);
  }

  async expect<Type extends Message["type"]>(...types: readonly Type[]): Promise<Received<Type>> {
    const received = await this.next();
    if (!isOneOf(received, types)) throw badPeerError(`the message ${received.type} in place of ${types.join(" or ")}`);
    return received;
  }

  /** Closes the link. `last` is sent first if the link still works, and the other board gets a moment to read it. */
  async close(last?: Message): Promise<void> {
    this.#isClosing = true;
    this.#cancelBeat();
    this.#taker.resolve(() => {});
    if (last !== undefined) {
      const writer = new MessageWriter((frame) => this.#link.write(frame));
      const sending = writer.put(last).then(() => writer.flush());
      await endsWithin(this.#clock, lingerMs, Promise.race([this.#reading, sending.then(() => this.#reading)])).catch(
        () => {},
      );
    }
    this.#link.close();
    this.#cancelSilence();
  }

  /** Sends the error to the other board, and closes the link. */
  closeWith({ reason, message }: CopyError): Promise<void> {
    return this.close({ type: "failed", reason, message: message.slice(0, 2_000) });
  }

  #sendHeartbeats(bytes: Uint8Array): void {
    // Write errors are ignored here, because the read loop detects a broken link.
    this.#link.write(bytes).catch(() => {});
    this.#cancelBeat = this.#clock.after(heartbeatMs, () => this.#sendHeartbeats(emptyFrame));
  }

  async #runReadLoop(): Promise<void> {
    const chunks = this.#link[Symbol.asyncIterator]();
    const reader = new ByteReader(() => this.#nextChunk(chunks));
    const first = await reader.read(greeting.length + 1);
    if (first !== undefined) requireGreeting(first);
    for await (const received of readMessages(reader)) {
      if (received.type === "failed") throw new CopyError(received.reason, toOneLine(received.message));
      this.#onBytes(received.payload.length);
      const take = await this.#taker.promise;
      if (!this.#isClosing) this.#taker = Promise.withResolvers();
      take(received);
    }
    throw linkLostError("it was closed");
  }

  #nextChunk(chunks: AsyncIterator<Uint8Array>): Promise<IteratorResult<Uint8Array>> {
    if (!this.#isClosing) {
      const onSilence = () => this.#abortWithError(`nothing has arrived for ${silenceMsMax / 1_000} s`);
      this.#cancelSilence = startDeadline(this.#clock, silenceMsMax, onSilence);
    }
    return chunks.next().finally(this.#cancelSilence);
  }

  #abortWithError(thrown: unknown): void {
    this.#failure.abort(thrown instanceof CopyError ? thrown : linkLostError(thrown));
  }
}

function isOneOf<Type extends Message["type"]>(received: Received, types: readonly Type[]): received is Received<Type> {
  return types.some((type) => type === received.type);
}

function requireGreeting(bytes: Buffer): void {
  if (!bytes.subarray(0, -1).equals(greeting)) throw badPeerError("something that is not a copy of a volume");
  const version = bytes.at(-1);
  if (version !== wireVersion)
    throw badPeerError(`version ${version} of the copy format, and this one has ${wireVersion}`);
}

function linkLostError(cause: unknown): CopyError {
  return new CopyError(
    "LinkLost",
    `the link to the other board was lost: ${messageOf(cause)}. Check that board and its network`,
    { cause },
  );
}
