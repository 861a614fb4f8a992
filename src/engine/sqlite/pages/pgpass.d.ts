/** The package has no types of its own. */
declare module 'pgpass' {
  export default function pgpass(login: object, done: (password?: string) => void): void;
}
