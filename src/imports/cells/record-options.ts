/** The notations that a user can state for a CSV file. */

export interface RecordOptions {
  /** The decimal sign, which decides what `1,234` means. @default the sign that the file's other numbers prove */
  readonly decimal?: '.' | ',';
  /** Decides what `03/04/2024` means. @default the order that the column's other values prove */
  readonly dates?: 'day-first' | 'month-first';
}
