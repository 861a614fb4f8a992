/** For each query and update of service.js, the answer as it will be after the update. */

const including = (names, name) => (names.includes(name) ? names : [...names, name].sort((a, b) => (a < b ? -1 : 1)));

/** After each answer, the store applies every pending update to every page. A search of each page would be slow. */
const positions = new WeakMap();

function positionsIn(tasks) {
  if (!positions.has(tasks)) positions.set(tasks, new Map(tasks.map(({ id }, index) => [id, index])));
  return positions.get(tasks);
}

/** Applies `change` to the page that has the update's task. Other pages stay the same objects. */
const onPage = (change) => (page, args) => {
  const index = positionsIn(page.tasks).get(args.id);
  return index === undefined ? page : { ...page, tasks: change(page.tasks, index, args) };
};

const onTask = (change) =>
  onPage((tasks, index, args) => {
    const changed = tasks.with(index, { ...tasks[index], ...change(tasks[index], args), isPending: true });
    positions.set(changed, positionsIn(tasks));
    return changed;
  });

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
