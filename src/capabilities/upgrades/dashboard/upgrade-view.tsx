/** Shows the fleet's upgrade: the progress of each board, and the buttons that control it. */
import { useSignal } from "@preact/signals";
import { ActionButton, type ActionButtonProps } from "#dashboard/parts/actions.tsx";
import { Command } from "#dashboard/parts/command.tsx";
import { Facts, Page } from "#dashboard/parts/page.tsx";
import { ProgressBar } from "#dashboard/parts/progress.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { startSentence } from "#dashboard/state/format-values.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { session } from "#dashboard/store.ts";
import { type Steering, upgradeControlPatch } from "../contract/steering.ts";
import { controlUpgrade, readUpgrade, type ShownUpgrade, steerAction } from "./upgrade.ts";

const askEveryMs = 2_000;

/** Returns the color tone for an upgrade phase or a board's state. */
function toneForState(word: string): Tone {
  if (["Complete", "Undone", "Done"].includes(word)) return "good";
  if (["Stopped", "Refused", "Failed", "Returned", "Missing"].includes(word)) return "bad";
  if (["Paused", "Away"].includes(word)) return "warning";
  return ["Waiting", "Skipped"].includes(word) ? "quiet" : "busy";
}

export function UpgradeView() {
  const changes = useSignal(0);
  const answer = useAnswer(readUpgrade, String(changes.value), askEveryMs);
  return (
    <Page title="Bramble upgrade">
      <Answered answer={answer}>
        {(upgrade) =>
          upgrade ? <UpgradeProgress upgrade={upgrade} onChange={() => (changes.value += 1)} /> : <StartInstructions />
        }
      </Answered>
    </Page>
  );
}

function StartInstructions() {
  return (
    <section class="card">
      <p>The fleet has no upgrade. Start one where you have the signed release:</p>
      <Command text="bramble upgrade" />
    </section>
  );
}

interface UpgradeProgressProps {
  readonly upgrade: ShownUpgrade;
  readonly onChange: () => void;
}

function UpgradeProgress({ upgrade, onChange }: UpgradeProgressProps) {
  const { version, target, policy, back } = upgrade.spec;
  const { phase = "Checking", message, boards } = upgrade.status;
  const taking = boards.filter(({ state }) => state !== "Skipped").length;
  const done = boards.filter(({ state }) => state === "Done").length;
  const progress = { share: done / Math.max(1, taking), words: `${done} of ${taking}`, tone: toneForState(phase) };
  return (
    <>
      <section class="card">
        <Facts
          facts={[
            [back ? "Back from" : "Version", version],
            ["Replaces", `the ${target}`],
            ["Policy", policy],
            ["Phase", phase === "GoingBack" ? "Going back" : phase],
            ["Boards done", <ProgressBar key="done" progress={progress} />],
          ]}
        />
      </section>
      {message !== undefined && (
        <p class={`notice tone-${toneForState(phase) === "bad" ? "bad" : "quiet"}`} role="status">
          {toneForState(phase) === "bad" ? `${phase}: ${message}` : startSentence(message)}
        </p>
      )}
      <UpgradeButtons upgrade={upgrade} onChange={onChange} />
      {Array.from(
        Map.groupBy(boards, ({ stage }) => stage),
        ([stage = "", members]) => (
          <Stage key={stage} name={stage} boards={members} />
        ),
      )}
    </>
  );
}

function UpgradeButtons({ upgrade, onChange }: UpgradeProgressProps) {
  const { version, target, paused } = upgrade.spec;
  const hasFailed = toneForState(upgrade.status.phase ?? "") === "bad";
  const button = (how: Steering, props: Omit<ActionButtonProps, "action" | "run">) => {
    const run = async () => {
      if (session.value !== undefined) await controlUpgrade(session.value.api, upgrade, how);
      onChange();
    };
    return (
      typeof upgradeControlPatch(upgrade, how) !== "string" && (
        <ActionButton {...props} action={steerAction} run={run} />
      )
    );
  };
  const pods = target === "system" ? "Each of them reboots." : "Pods keep running.";
  const confirm = {
    title: `Go back from ${version}?`,
    text: `The boards return to their previous version, in turn. ${pods}`,
  };
  return (
    <div class="actions">
      {button("approve", { label: "Approve", done: "The next stage begins." })}
      {!paused && !hasFailed && button("pause", { label: "Pause", done: "No further board begins." })}
      {button("resume", { label: hasFailed ? "Try again" : "Resume", done: "The upgrade goes on." })}
      {button("back", { label: "Go back", done: "The boards go back.", confirm, isDestructive: true })}
    </div>
  );
}

function Stage({ name, boards }: { readonly name: string; readonly boards: ShownUpgrade["status"]["boards"] }) {
  const head = name === "" ? "In no stage" : name === "Voters" ? name : `Stage ${name}`;
  return (
    <section>
      <h2 class="section-head">{head}</h2>
      <ul class="steps" aria-label={head}>
        {boards.map(({ name: node, state, from, message }) => (
          <li key={node} class={`step tone-${toneForState(state)}`}>
            <a href={hrefOf({ view: "board", node })}>{node}</a>
            <span class="step-state">{state.toLowerCase()}</span>
            <span class="step-why" title={message}>
              {message ?? (from && `began with ${from}`)}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}
