/** Reboots or upgrades the ticked boards. */
import { versionOfKubelet } from "../../../api/release-version.ts";
import { Command } from "../../../dashboard/parts/command.tsx";
import { GroupForm } from "../../../dashboard/parts/form/group-form.tsx";
import { GroupAction, type GroupFormProps } from "../../../dashboard/parts/group-action.tsx";
import { formatCount } from "../../../dashboard/state/format-values.ts";
import { awayBoards, boards as knownBoards } from "../../../dashboard/store.ts";
import { formatBoardNames } from "../../../lib/board-names.ts";
import { describeVoterEffect, rebootRights, startReboot } from "./board-reboot.tsx";

const mayUpgrade = { verb: "create", group: "bramble.io", resource: "upgrades" };

export function GroupActions({ boards }: { readonly boards: readonly string[] }) {
  return (
    <>
      <GroupAction label="Reboot" verb="Reboot" needs={rebootRights} boards={boards}>
        {(props) => <RebootForm {...props} />}
      </GroupAction>
      <GroupAction label="Upgrade" verb="Upgrade Bramble on" needs={[mayUpgrade]} boards={boards}>
        {(props) => <UpgradeAdvice {...props} />}
      </GroupAction>
    </>
  );
}

function RebootForm({ boards, onClose }: GroupFormProps) {
  const away = boards.filter((board) => awayBoards.value.has(board));
  return (
    <GroupForm
      boards={boards}
      onClose={onClose}
      verb="Reboot"
      isReady
      isDestructive
      run={(api) => startReboot(api, boards).then(() => undefined)}
      done={`The reboot of ${formatCount(boards.length, "board")} is requested.`}
    >
      <p>One board reboots at a time, and the leader last. Its applications stop until it is back.</p>
      {boards.map(
        (board) =>
          describeVoterEffect(board) && (
            <p key={board}>
              {board}: {describeVoterEffect(board)}
            </p>
          ),
      )}
      {away.length > 0 && <p class="notice tone-warning">Not connected now: {formatBoardNames(away)}.</p>}
    </GroupForm>
  );
}

/** A fleet keeps no release after an upgrade, and a page has neither the files nor the key that signs them. */
function UpgradeAdvice({ boards, onClose }: GroupFormProps) {
  const findRelease = (board: string) => versionOfKubelet(knownBoards.value.get(board)?.status?.version ?? "");
  const releases = Array.from(
    Map.groupBy(boards, findRelease),
    ([release = "an unknown release", some]) => `${release} on ${some.length}`,
  );
  const choice = boards.length === knownBoards.value.size ? "" : ` --board ${boards.join(",")}`;
  return (
    <>
      <p>
        Bramble is at {releases.join(", ")}. Run this where you have the signed release. This page then shows the
        progress.
      </p>
      <Command text={`bramble upgrade${choice}`} />
      <div class="actions">
        <button type="button" class="button" onClick={onClose}>
          Close
        </button>
      </div>
    </>
  );
}
