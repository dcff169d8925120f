/** Passes values to subscribers, so that the sender need not know them. */

export class Feed<T> {
  readonly #subscribers: ((value: T) => void)[] = [];
  readonly #onError: (error: unknown) => void;

  /** `onError` receives a subscriber's exception. The other subscribers are still called. */
  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  subscribe(subscriber: (value: T) => void): void {
    this.#subscribers.push(subscriber);
  }

  send(value: T): void {
    for (const subscriber of this.#subscribers) {
      try {
        subscriber(value);
      } catch (error) {
        this.#onError(error);
      }
    }
  }
}

/** A feed that keeps its last value, and sends only changes. */
export class Latest<T> extends Feed<T> {
  #value: T;

  constructor(first: T, onError: (error: unknown) => void) {
    super(onError);
    this.#value = first;
  }

  get value(): T {
    return this.#value;
  }

  /** Calls `subscriber` with the current value, and with each later one. */
  follow(subscriber: (value: T) => void): void {
    this.subscribe(subscriber);
    subscriber(this.#value);
  }

  override send(value: T): void {
    if (value === this.#value) return;
    this.#value = value;
    super.send(value);
  }
}
