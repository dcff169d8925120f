import { expect, it } from "vitest";
import { testEngine } from "#test/support/test-engine.ts";
import { engineSocketPath } from "../../docker/engine-socket.ts";
import { readEngineFacts } from "./engine-facts.ts";

it("a real engine says what the doctor asks of it", async () => {
  const facts = await readEngineFacts(engineSocketPath(process.env));
  expect(facts).toMatchObject({
    version: expect.stringMatching(/^\d+\.\d+/),
    storageDriver: expect.stringMatching(/./),
    dataRoot: expect.stringMatching(/^\//),
    liveRestore: testEngine === "docker",
    inSwarm: false,
  });
});
