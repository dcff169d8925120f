/** A bridge's destination on a lab's LAN: Debian's Mosquitto with its default limits, and a subscriber that is slow. */
import { connectAsync } from "mqtt";
import { Door } from "#test/support/platform/mqtt/door.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import type { Lab } from "./lab.ts";
import { uplinkAddress } from "./lab-names.ts";

export interface SlowDestination extends AsyncDisposable {
  /** For the boards. */
  readonly url: string;
  /** The boards' way to the broker. Its faults leave the reader's subscription in place, which a restart of Mosquitto would not. */
  readonly door: Door;
  /** `TOPIC PAYLOAD` for each message that the reader has finished, with repetitions. */
  readonly read: readonly string[];
}

/**
 * The reader needs `messageMs` for each message. Only then does it acknowledge that one and take the next, so the others
 * wait in Mosquitto, which queues 1,000 and drops the rest.
 */
export async function openSlowDestination(lab: Lab, messageMs: number): Promise<SlowDestination> {
  const [host = ""] = uplinkAddress(lab.record.subnet).split("/");
  await using opening = new AsyncDisposableStack();
  const broker = await Mosquitto.startWith("allow_anonymous true");
  opening.defer(() => broker.close());
  const door = await Door.open(broker.endpoint.port, 0, host);
  opening.defer(() => door.close());
  const reader = await connectAsync({ ...broker.endpoint, reconnectPeriod: 0 });
  opening.defer(() => reader.endAsync(true));
  const read: string[] = [];
  reader.handleMessage = ({ topic, payload }, done) => {
    setTimeout(() => {
      read.push(`${topic} ${payload}`);
      done();
    }, messageMs);
  };
  await reader.subscribeAsync("#", { qos: 1 });
  const opened = opening.move();
  return { url: `mqtt://${host}:${door.port}`, door, read, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}
