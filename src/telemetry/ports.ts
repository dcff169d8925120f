/** Publishes the public topics. Only the fleet publishes there. */
export interface TelemetryOutlet {
  /** Whether there are readers. Without any, nothing needs to be computed or published. */
  readonly hasReaders: boolean;
  /**
   * Called at every change of `hasReaders`. When it becomes true, the handler must publish every retained topic before
   * it returns.
   */
  onReadersChange(handler: (hasReaders: boolean) => void): void;
  /**
   * Publishes a retained message. `undefined` deletes the topic; `""` retains an empty message that marks its removal.
   * Never waits: a slow reader gets only the latest state.
   */
  retain(topic: string, payload: string | undefined): void;
  /** Publishes a message to the current readers, without retaining it. */
  publish(topic: string, payload: string): void;
}
