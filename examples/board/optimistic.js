/** For each query and update of service.js, the answer as it will be after the update. */

const including = (names, name) => (names.includes(name) ? names : [...names, name].sort((a, b) => (a < b ? -1 : 1)));

/** Applies `change` to the page that has the update's task. Other pages stay the same objects. */
const onPage = (change) => (page, args) => {
  const index = page.tasks.findIndex(({ id }) => id === args.id);
  return index < 0 ? page : { ...page, tasks: change(page.tasks, index, args) };
};

const onTask = (change) =>
  onPage((tasks, index, args) => tasks.with(index, { ...tasks[index], ...change(tasks[index], args), isPending: true }));

export const optimistic = {
  boards: {
    createBoard: (boards, { board }) => including(boards, board),
  },
  members: {
    invite: (members, { board, name }, { query }) => (board === query.board ? including(members, name) : members),
  },
  tasks: {
    // A new task is the newest, so it belongs to the first page.
    addTask: (page, task, { query, id, user }) =>
      query.before || query.board !== task.board
        ? page
        : { ...page, tasks: [{ ...task, id, author: user, done: false, likes: 0, isNew: true }, ...page.tasks] },
    editTask: onTask((_, changes) => changes),
    likeTask: onTask(({ likes }) => ({ likes: likes + 1 })),
    removeTask: onPage((tasks, index) => tasks.toSpliced(index, 1)),
  },
  note: {
    writeNote: (old, { id, note }, { query }) => (id === query.id ? note : old),
  },
};
