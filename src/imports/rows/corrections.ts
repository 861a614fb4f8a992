/** Finds what `--replace` writes to the rows whose keys exist (rule N21). */

import { counted } from '../../base/text/phrases.js';
import { importedColumnsOf } from '../../engine/recorded/index.js';
import type { SqlValue } from '../../platform/ports/database.js';
import type { ClusterRows } from './cluster-rows.js';
import type { CodeCheck } from './code-check.js';
import type { Findings } from './findings.js';
import type { StagedTable } from './stage.js';

interface Wish {
  readonly setsCounters: boolean;
  /** A site may hold earlier edits, so a causal table also gets the values that seem equal. */
  readonly overwrites: boolean;
}

export class Corrections {
  readonly #cluster: ClusterRows;
  readonly #findings: Findings;
  readonly #codes: CodeCheck;
  readonly #wish: Wish;

  constructor(cluster: ClusterRows, findings: Findings, codes: CodeCheck, wish: Wish) {
    this.#cluster = cluster;
    this.#findings = findings;
    this.#codes = codes;
    this.#wish = wish;
  }

  /** Yields the part that is done, from 0 to 1. */
  async *mark(staged: StagedTable): AsyncGenerator<number> {
    const { table, key, kept } = staged;
    const names = importedColumnsOf(table).map(({ name }) => name);
    const keptCounters = this.#wish.setsCounters ? [] : table.counters;
    const overwritten =
      this.#wish.overwrites && !table.isForced ? table.columns.map(({ name }) => name) : [];
    const differences = new Map<string, number>();
    for (const { rows, share } of staged.givenValues()) {
      const found = await this.#cluster.find(table, key, rows, names);
      for (const [{ position, origin, values }, cells] of found) {
        const given = JSON.parse(values.at(-1) as string) as Record<string, SqlValue>;
        const present = Object.fromEntries(
          cells.map((cell, at) => [names[at] as string, cell as SqlValue]),
        );
        const written = new Set([...key, ...overwritten.filter((name) => name in given)]);
        let isChanged = false;
        for (const [name, value] of Object.entries(given)) {
          if (key.includes(name) || value === present[name]) continue;
          if (keptCounters.includes(name)) {
            differences.set(name, (differences.get(name) ?? 0) + 1);
            continue;
          }
          this.#codes.checkChange(origin, name, present[name], value);
          written.add(name);
          isChanged = true;
        }
        if (written.size === key.length) staged.markExisting(position);
        else
          staged.markCorrected(
            position,
            isChanged ? 'changed' : 'confirmed',
            JSON.stringify(given, [...written]),
            kept.map((name) => (name in given ? given : present)[name] ?? null),
          );
      }
      yield share;
    }
    for (const [name, count] of differences)
      this.#findings.notice(
        `the counter ${table.name}.${name} differs in ${counted(count, 'row')}, and keeps the cluster's counts: to set the files' counts, pass --counters`,
      );
  }
}
