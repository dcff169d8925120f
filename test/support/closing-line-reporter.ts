import type { Reporter, TestCase, TestModule, TestRunEndReason } from "vitest/node";

/**
 * Ends a run with `N passed, N failed, N skipped`, counted from the runner's own results. Before that line it lists the tests
 * that passed only at their second try, with the error of the first one.
 */
export default class ClosingLineReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly unknown[], reason: TestRunEndReason): void {
    const counts = { passed: 0, failed: 0, skipped: 0 };
    const retried: TestCase[] = [];
    for (const module of modules) {
      for (const test of module.children.allTests()) {
        const state = test.result().state;
        if (state === "passed") counts.passed += 1;
        else if (state === "skipped") counts.skipped += 1;
        else counts.failed += 1;
        if (test.diagnostic()?.flaky) retried.push(test);
      }
      // A file that could not be collected, or a hook that threw, failed without a test to its name.
      for (const suite of [module, ...module.children.allSuites()]) {
        if (suite.state() === "failed" && suite.errors().length > 0) counts.failed += 1;
      }
    }
    counts.failed += unhandled.length;
    if (reason === "interrupted") counts.failed += 1;
    if (retried.length > 0) console.log(`\npassed only at the second try: ${retried.length}`);
    for (const test of retried) console.log(describeFirstTry(test));
    const skipped = counts.skipped > 0 ? `, ${counts.skipped} skipped` : "";
    console.log(`\n${counts.passed} passed, ${counts.failed} failed${skipped}`);
  }
}

function describeFirstTry(test: TestCase): string {
  const errors = test.result().errors ?? [];
  const texts = errors.map(({ message, diff, stacks }) => {
    const at = stacks?.map(({ file, line }) => `${file}:${line}`).at(-1);
    return [message, diff, at && `at ${at}`].filter(Boolean).join("\n").replaceAll(/^/gm, "    ");
  });
  return [`  ${test.module.relativeModuleId} > ${test.fullName}`, ...texts].join("\n");
}
