/** A service whose code is loaded on first use, so that a board that never needs it saves the memory. */
export class Lazy<T> {
  readonly #load: () => Promise<T>;
  #work: Promise<T> | undefined;
  #isStopped = false;

  /** `load` runs once at most; it usually begins with an `import()`. */
  constructor(load: () => Promise<T>) {
    this.#load = load;
  }

  /** The loaded service; undefined until it is first needed. */
  get started(): Promise<T> | undefined {
    return this.#work;
  }

  get(): Promise<T> {
    this.#work ??= this.#load();
    return this.#work;
  }

  /** Starts the service without waiting for it. Does nothing if it has started or stopped. */
  start(onError: (error: unknown) => void): void {
    if (this.#work === undefined && !this.#isStopped) this.get().catch(onError);
  }

  /** Stops the service, if it has started. Ignores a failed start, which was already reported. */
  async stop(this: Lazy<{ stop(): Promise<void> | void }>): Promise<void> {
    this.#isStopped = true;
    const work = await this.#work?.catch(() => undefined);
    await work?.stop();
  }
}
