/** Reboots or upgrades the ticked boards. */
import { versionOfKubelet } from "#api/release-version.ts";
import { Command } from "#dashboard/parts/command.tsx";
import { GroupForm } from "#dashboard/parts/form/group-form.tsx";
import { GroupAction, type GroupFormProps } from "#dashboard/parts/group-action.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import { awayBoards, boards as knownBoards } from "#dashboard/store.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { describeVoterEffect, rebootRights, startReboot } from "./board-reboot.tsx";
import { findHeldRelease, type HeldRelease, joinUpgrade } from "./held-release.ts";
import { steerAction } from "./upgrade.ts";

const upgradePage = hrefOf({ view: "added", name: "upgrade" });

export function GroupActions({ boards }: { readonly boards: readonly string[] }) {
  return (
    <>
      <GroupAction label="Reboot" verb="Reboot" needs={rebootRights} boards={boards}>
        {(props) => <RebootForm {...props} />}
      </GroupAction>
      <GroupAction label="Upgrade" verb="Upgrade Bramble on" needs={[steerAction]} boards={boards}>
        {(props) => <UpgradeForm {...props} />}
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
      {away.length > 0 && <p class="notice tone-warning">Skipped while offline: {formatBoardNames(away)}.</p>}
    </GroupForm>
  );
}

function UpgradeForm({ boards, onClose }: GroupFormProps) {
  const answer = useAnswer((api) => findHeldRelease(api, boards), "");
  return (
    <Answered answer={answer}>
      {(held) =>
        held !== null && held.joining.length > 0 ? (
          <JoinForm boards={boards} onClose={onClose} held={held} />
        ) : (
          <>
            <LeftBoards boards={boards} held={held} />
            <div class="actions">
              <button type="button" class="button" onClick={onClose}>
                Close
              </button>
            </div>
          </>
        )
      }
    </Answered>
  );
}

function JoinForm({ boards, onClose, held }: GroupFormProps & { readonly held: HeldRelease }) {
  const { upgrade, joining } = held;
  const { version, paused, policy } = upgrade.spec;
  const { phase, approval } = upgrade.status;
  const isHalted = paused || phase === "Stopped" || phase === "Refused";
  return (
    <GroupForm
      boards={joining}
      onClose={onClose}
      verb="Upgrade"
      isReady
      run={(api) => joinUpgrade(api, held).then(() => undefined)}
      done={`The upgrade of ${formatCount(joining.length, "board")} to ${version} is requested.`}
    >
      <p>
        The fleet holds Bramble {version}, and installs it on {formatBoardNames(joining)}. Pods keep running. If it
        fails on a board, that board returns to its present version, and the upgrade stops.
      </p>
      <p>
        Up to a quarter of the boards restart together. Voters come last, and one at a time.
        {policy !== undefined &&
          ` The hours of the policy ${policy} apply. Its stages that have passed do not wait again, and need no new approval.`}
      </p>
      {approval !== undefined && (
        <p class="notice tone-warning">
          The stage {approval} <a href={upgradePage}>waits for approval</a>. Its boards, those of later stages and the
          voters wait, too.
        </p>
      )}
      {isHalted && (
        <p class="notice tone-warning">
          The upgrade is paused or stopped, so these boards wait until you <a href={upgradePage}>resume it</a>.
        </p>
      )}
      <LeftBoards boards={boards.filter((board) => !joining.includes(board))} held={held} />
    </GroupForm>
  );
}

/** Explains the boards that the form does nothing for. */
function LeftBoards({ boards, held }: { readonly boards: readonly string[]; readonly held: HeldRelease | null }) {
  const others = boards.filter((board) => !held?.included.includes(board));
  return (
    <>
      {held !== null && held.included.length > 0 && (
        <p>
          Already in <a href={upgradePage}>the upgrade to {held.upgrade.spec.version}</a>:{" "}
          {formatBoardNames(held.included)}.
        </p>
      )}
      {others.length > 0 && <UpgradeAdvice boards={others} />}
    </>
  );
}

/** A page has neither the files of a release nor the key that signs them. */
function UpgradeAdvice({ boards }: Pick<GroupFormProps, "boards">) {
  const findRelease = (board: string) => versionOfKubelet(knownBoards.value.get(board)?.status?.version ?? "");
  const releases = Array.from(
    Map.groupBy(boards, findRelease),
    ([release = "an unknown release", some]) => `${release} on ${some.length}`,
  );
  const choice = boards.length === knownBoards.value.size ? "" : ` --board ${boards.join(",")}`;
  return (
    <>
      <p>
        The fleet holds no release to install on {formatBoardNames(boards)} (now {releases.join(", ")}). Run this where
        you have the signed release. This page then shows the progress.
      </p>
      <Command text={`bramble upgrade${choice}`} />
    </>
  );
}
