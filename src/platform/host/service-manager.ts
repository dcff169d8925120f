/**
 * Notifies systemd that this board has started, is alive, and stops. Node has no Unix datagram sockets, so
 * `systemd-notify` sends the messages: docs/decisions/systemd-service.md. Without systemd nothing is sent.
 */
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { RunCommand } from "./run-command.ts";

export interface ServiceManager {
  /** Also starts to notify the watchdog, three times per watchdog timeout. */
  ready(): Promise<void>;
  /** Reports that the service is stopping. The watchdog stays active, so that systemd notices a hanging stop. */
  stopping(): Promise<void>;
  /** Whether the whole system shuts down or restarts, and not only this service. */
  isSystemStopping(): Promise<boolean>;
  /** Gives the stop at least this much more time. */
  extendStop(durationMs: number): Promise<void>;
}

export interface ServiceManagerOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly run: RunCommand;
  readonly clock: Clock;
  readonly log: Logger;
}

export function serviceManager({ env, run, clock, log }: ServiceManagerOptions): ServiceManager {
  if ((env["NOTIFY_SOCKET"] ?? "") === "")
    return {
      ready: async () => {},
      stopping: async () => {},
      isSystemStopping: async () => false,
      extendStop: async () => {},
    };

  const tell = async (what: string): Promise<void> => {
    try {
      await run(["systemd-notify", what]);
    } catch (error) {
      log.warn("cannot notify the service manager", { what, cause: messageOf(error) });
    }
  };
  const timeoutMs = Number(env["WATCHDOG_USEC"] ?? 0) / 1_000;
  // Use the same clock as all other work, so that a stalled process also stops notifying the watchdog.
  const keepTelling = (): void => {
    clock.after(timeoutMs / 3, () => {
      void tell("WATCHDOG=1");
      keepTelling();
    });
  };

  return {
    async ready() {
      await tell("--ready");
      if (timeoutMs > 0) keepTelling();
    },
    stopping: () => tell("STOPPING=1"),
    async isSystemStopping() {
      try {
        return (await run(["systemctl", "show", "--property=SystemState", "--value"])).trim() === "stopping";
      } catch (error) {
        log.warn("cannot ask the service manager whether the board is shutting down", { cause: messageOf(error) });
        return false;
      }
    },
    extendStop: (durationMs) => tell(`EXTEND_TIMEOUT_USEC=${durationMs * 1_000}`),
  };
}
