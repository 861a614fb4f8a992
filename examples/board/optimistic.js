/** For each query and update of service.js, the answer as it will be after the update. */

const including = (names, name) => (names.includes(name) ? names : [...names, name].sort((a, b) => (a < b ? -1 : 1)));

/** Applies `change` to the answer for the update's own board only. */
const onBoard = (change) => (value, args, context) =>
  args.board === context.query.board ? { ...value, ...change(value, args, context) } : value;

const onTask = (change) =>
  onBoard(({ tasks }, args) => ({
    tasks: tasks.map((task) => (task.id === args.id ? { ...task, ...change(task, args) } : task)),
  }));

export const optimistic = {
  boards: {
    createBoard: (boards, { board }) => including(boards, board),
  },
  board: {
    invite: onBoard(({ members }, { name }) => ({ members: including(members, name) })),
    addTask: onBoard(({ tasks }, task, { id, user }) => ({
      tasks: [...tasks, { ...task, id, author: user, done: false, likes: 0 }],
    })),
    editTask: onTask((_, changes) => changes),
    likeTask: onTask(({ likes }) => ({ likes: likes + 1 })),
    removeTask: onBoard(({ tasks }, { id }) => ({ tasks: tasks.filter((task) => task.id !== id) })),
  },
};
