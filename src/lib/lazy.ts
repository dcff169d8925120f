/** Work whose code is loaded when it is first needed, so that a board without such work keeps none of it in memory. */
export class Lazy<T> {
  readonly #load: () => Promise<T>;
  #work: Promise<T> | undefined;
  #isStopped = false;

  /** `load` runs once at most; it usually begins with an `import()`. */
  constructor(load: () => Promise<T>) {
    this.#load = load;
  }

  /** The loaded work; undefined until it is first needed. */
  get started(): Promise<T> | undefined {
    return this.#work;
  }

  get(): Promise<T> {
    this.#work ??= this.#load();
    return this.#work;
  }

  /** Starts the work without waiting for it. Does nothing if it has started or stopped. */
  start(onError: (error: unknown) => void): void {
    if (this.#work === undefined && !this.#isStopped) this.get().catch(onError);
  }

  /** Stops the work, if it has started. A failure to start was reported to the caller of `get` or `start`. */
  async stop(this: Lazy<{ stop(): Promise<void> | void }>): Promise<void> {
    this.#isStopped = true;
    const work = await this.#work?.catch(() => undefined);
    await work?.stop();
  }
}
