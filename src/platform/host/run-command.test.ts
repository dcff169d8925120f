import { expect, it } from "vitest";
import { CommandError, runCommand } from "./run-command.ts";

it("a command that fails has still printed something", async () => {
  const failure = await runCommand(["sh", "-c", "echo 42; exit 1"]).catch((thrown: unknown) => thrown);
  expect(failure).toBeInstanceOf(CommandError);
  expect(failure).toMatchObject({ stdout: "42\n", isKilled: false });
});

it("a command that is killed says whether its time limit was the cause", {
  tags: ["long"],
  timeout: 90_000,
}, async () => {
  await expect(runCommand(["sh", "-c", "kill -9 $$"])).rejects.toThrow(/was ended by SIGKILL$/);
  await expect(runCommand(["sleep", "60"])).rejects.toMatchObject({
    message: "sleep 60 was ended by its time limit of 30 s",
    isKilled: true,
  });
});
