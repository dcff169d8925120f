/** The page of a restore: it finds the claims and backups to choose from, and shows the form or the progress. */

import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { notAllowed, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { SelectField } from "#dashboard/parts/form/fields.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import { parseClaimKey, statusEntriesByKey } from "../contract/source-entries.ts";
import { administratorRight, backupsHref } from "./backup-links.ts";
import { useScheduleBackups } from "./read-schedules.ts";
import { RestoreForm } from "./restore-form.tsx";
import { dismissRestoreRun, findRestoreRun, type RestoreRun } from "./restore-runs.ts";
import { UnfinishedRestores } from "./unfinished-restores.tsx";

export interface RestoreViewProps {
  readonly schedules: readonly BackupSchedule[];
  /** The namespace, claim, schedule and backup from `restoreHref`. */
  readonly path: readonly string[];
}

export function RestoreView({ schedules, path }: RestoreViewProps) {
  const [namespace, name, scheduleName, backup] = path.map((segment) => (segment === "-" ? undefined : segment));
  const key = name === undefined ? undefined : `${namespace}/${name}`;
  const chosenName = useSignal(scheduleName);
  const isAllowed = useIsAllowed(administratorRight);
  const findSavedTime = ({ status }: BackupSchedule) => statusEntriesByKey(status).get(key ?? "")?.time ?? "";
  const [newest] = schedules.toSorted((one, other) => findSavedTime(other).localeCompare(findSavedTime(one)));
  const schedule = schedules.find(({ metadata }) => metadata.name === chosenName.value) ?? newest;
  if (schedule === undefined)
    return (
      <Nothing>
        There is no schedule. <a href={backupsHref("new")}>Set one up</a> with the place and the password of your
        backups.
      </Nothing>
    );
  if (isAllowed !== true) return isAllowed === false ? <p class="notice tone-quiet">{notAllowed}</p> : null;
  const options = schedules.map(({ metadata }) => ({ value: metadata.name, words: metadata.name }));
  return (
    <section class="card">
      <div class="form">
        {options.length > 1 && (
          <SelectField
            label="Schedule"
            options={options}
            value={schedule.metadata.name}
            onChange={(value) => (chosenName.value = value)}
          />
        )}
        <ClaimChoice key={schedule.metadata.uid} schedule={schedule} givenKey={key} givenBackup={backup} />
      </div>
    </section>
  );
}

interface ClaimChoiceProps {
  readonly schedule: BackupSchedule;
  readonly givenKey: string | undefined;
  readonly givenBackup: string | undefined;
}

function ClaimChoice({ schedule, givenKey, givenBackup }: ClaimChoiceProps) {
  const attempts = useSignal(0);
  const chosenKey = useSignal(givenKey);
  const { value: source, trouble } = useScheduleBackups(schedule, attempts.value);
  const searched = source?.backups.filter(({ id }) => givenKey !== undefined || id === (givenBackup ?? id)) ?? [];
  const saved = searched.flatMap(({ claims }) => claims.map(({ claim }) => claim));
  const keys = [...new Set([givenKey ?? [], saved].flat())].filter((each) => parseClaimKey(each) !== undefined).sort();
  const key = chosenKey.value ?? keys[0] ?? "";
  const claim = parseClaimKey(key);
  const run = findRestoreRun(key);
  if (run !== undefined) return <RestoreProgress run={run} />;
  if (source === undefined && trouble !== undefined) {
    return (
      <div class="banner tone-bad">
        <p>The backups cannot be read. {trouble}</p>
        <button type="button" class="button" onClick={() => (attempts.value += 1)}>
          Try again
        </button>
      </div>
    );
  }
  if (source === undefined)
    return (
      <p class="quiet" aria-busy="true">
        Reading the backups…
      </p>
    );
  if (key === "" || claim === undefined) return <Nothing>These backups have no claim.</Nothing>;
  return (
    <>
      {source.unreadable !== undefined && (
        <p class="notice tone-warning">Backups may be missing, because {source.unreadable}</p>
      )}
      <SelectField
        label="Claim"
        options={keys.map((each) => ({ value: each, words: each }))}
        value={key}
        onChange={(value) => (chosenKey.value = value)}
      />
      <RestoreForm key={key} source={source} claim={claim} givenBackup={givenBackup} />
    </>
  );
}

function RestoreProgress({ run: { key, state, lines, failure } }: { readonly run: RestoreRun }) {
  const heading = useRef<HTMLHeadingElement>(null);
  // The button that had the focus is gone.
  useEffect(() => heading.current?.focus(), []);
  // A result is shown until the user leaves it.
  useEffect(() => {
    const dismissResult = () => {
      if (findRestoreRun(key)?.state !== "running") dismissRestoreRun(key);
    };
    return dismissResult;
  }, [key]);
  const titles = {
    running: `Restoring ${key}…`,
    waiting: "The restore waits until each claim has a volume",
    done: "The restore is finished",
    failed: "The restore did not finish",
  };
  return (
    <>
      <h2 ref={heading} tabIndex={-1} aria-live="polite">
        {titles[state]}
      </h2>
      <ul class="form-effects" aria-label="Progress" aria-live="polite">
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
      {state === "running" && (
        <p class="hint">
          Keep this tab open. If you close it, the page Backups shows whether the restore needs to be continued.
        </p>
      )}
      {state === "failed" && (
        <p class="notice tone-bad" role="alert">
          {failure}
        </p>
      )}
      {state !== "running" && <UnfinishedRestores />}
      {state !== "running" && (
        <div class="actions">
          <a class={state === "failed" ? "button" : "button primary"} href={backupsHref()}>
            Back to the backups
          </a>
          {state === "failed" && (
            <button type="button" class="button primary" onClick={() => dismissRestoreRun(key)}>
              Back to the form
            </button>
          )}
        </div>
      )}
    </>
  );
}
