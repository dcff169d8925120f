/** Mosquitto as a bridge that stores and forwards, to compare with. */
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";

/** Sends all topics to a port on loopback, and saves its queue in `directory`. `settings` change its defaults. */
export function startMosquittoBridge(
  directory: string,
  destinationPort: number,
  ...settings: string[]
): Promise<Mosquitto> {
  const lines = [
    "allow_anonymous true",
    "set_tcp_nodelay true",
    "persistence true",
    `persistence_location ${directory}/`,
    ...settings,
    "connection destination",
    `address 127.0.0.1:${destinationPort}`,
    'topic # out 1 "" mosquitto/',
    "cleansession false",
    "notifications false",
    "restart_timeout 1",
  ];
  return Mosquitto.startWith(lines.join("\n"));
}
