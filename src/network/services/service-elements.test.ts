/** Plays `testdata/*.txt`. With BRAMBLE_REWRITE_SCENARIOS=1 it writes what it sees instead: commit only what you understand. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parseScenario, renderScenario } from "#test/support/lib/scenario-file.ts";
import { ServiceStory } from "#test/support/network/services/service-story.ts";

const directory = join(import.meta.dirname, "testdata");
const isRewriting = process.env["BRAMBLE_REWRITE_SCENARIOS"] === "1";

describe("Services as rules of the kernel", () => {
  it.each(readdirSync(directory))("%s", (name) => {
    const path = join(directory, name);
    const text = readFileSync(path, "utf8");
    const { story, blocks } = parseScenario(text);
    const services = new ServiceStory();
    const played = blocks.map(({ commands }) => {
      for (const command of commands) services.run(command);
      return { commands, output: services.takeTransaction() };
    });
    const rendered = renderScenario({ story, blocks: played });
    if (isRewriting) writeFileSync(path, rendered);
    else expect(rendered).toBe(text);
  });
});
