import { expect, it, onTestFinished } from "vitest";
import { agentBench } from "#test/support/agent/agent-bench.ts";

it("counts every volume as used until the engine has answered", async () => {
  const { board, engine, advanceUntil } = await agentBench();
  onTestFinished(() => board.remove());
  engine.goDown();
  await board.startAgent();
  board.voter.connect();
  expect(board.agent.claims.isUsed("data")).toBe(true);

  engine.comeBack();
  await advanceUntil("the volume is unused", () => !board.agent.claims.isUsed("data"));
});
