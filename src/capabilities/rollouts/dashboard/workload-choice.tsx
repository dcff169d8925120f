/** The choice of an application in the forms for several boards. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { nameOnPage } from "#dashboard/parts/application-link.tsx";
import { SelectField } from "#dashboard/parts/form/fields.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { sortByName } from "#lib/by-name.ts";

interface WorkloadChoiceProps {
  readonly offered: readonly WorkloadState[];
  /** Shown if nothing is offered. */
  readonly nothing: string;
  readonly onClose: () => void;
  readonly children: (workload: WorkloadState) => ComponentChildren;
}

export function WorkloadChoice({ offered, nothing, onClose, children }: WorkloadChoiceProps) {
  const sorted = sortByName(offered, nameOnPage);
  const key = useSignal(sorted[0]?.key);
  // An application that is no longer offered is not replaced by another, which the user has not chosen.
  const chosen = sorted.find((each) => each.key === key.value);
  if (chosen === undefined)
    return (
      <>
        <p>{nothing}</p>
        <div class="actions">
          <button type="button" class="button" onClick={onClose}>
            Close
          </button>
        </div>
      </>
    );
  const options = sorted.map((each) => ({ value: each.key, words: nameOnPage(each) }));
  return (
    <>
      <div class="form">
        <SelectField
          label="Application"
          value={chosen.key}
          options={options}
          onChange={(value) => (key.value = value)}
        />
      </div>
      {children(chosen)}
    </>
  );
}
