/** Restarts this board's program, or its whole system. */
import { runCommand } from "./run-command.ts";

/** Resolves when the restart has begun. `supervisor` is the value of `BRAMBLE_SUPERVISOR`: without one, nothing would start again. */
export async function restartProgram(supervisor: string | undefined): Promise<void> {
  // Restart through systemctl: after a plain exit, systemd may wait for up to two minutes.
  if (supervisor === "systemd" && process.env["NOTIFY_SOCKET"])
    await runCommand(["systemctl", "restart", "--no-block", "bramble.service"]);
  else process.kill(process.pid, "SIGTERM");
}

/** Reboots through systemd, as the service lacks CAP_SYS_BOOT. Refuses outside systemd: this may be a workstation. */
export async function rebootSystem(): Promise<void> {
  if (!process.env["NOTIFY_SOCKET"])
    throw new Error("bramble does not run as a service of systemd there: reboot it by hand");
  await runCommand(["systemctl", "reboot"]);
}
