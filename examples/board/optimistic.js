/** For each query and update of service.js, the answer as it will be after the update. */

const including = (names, name) => (names.includes(name) ? names : [...names, name].sort((a, b) => (a < b ? -1 : 1)));

/** Applies `change` to the pages of the update's own board only. */
const onPage = (change) => (page, args, context) =>
  args.board === context.query.board ? { ...page, tasks: change(page.tasks, args, context) } : page;

const onTask = (change) =>
  onPage((tasks, args) => tasks.map((task) => (task.id === args.id ? { ...task, ...change(task, args), isPending: true } : task)));

export const optimistic = {
  boards: {
    createBoard: (boards, { board }) => including(boards, board),
  },
  members: {
    invite: (members, { board, name }, { query }) => (board === query.board ? including(members, name) : members),
  },
  tasks: {
    // A new task is the newest, so it belongs to the first page.
    addTask: onPage((tasks, task, { query, id, user }) =>
      query.before ? tasks : [{ ...task, id, author: user, done: false, likes: 0, isNew: true }, ...tasks],
    ),
    editTask: onTask((_, changes) => changes),
    likeTask: onTask(({ likes }) => ({ likes: likes + 1 })),
    removeTask: onPage((tasks, { id }) => tasks.filter((task) => task.id !== id)),
  },
};
