type IsSame<One, Other> =
  (<Probe>() => Probe extends One ? 1 : 2) extends <Probe>() => Probe extends Other ? 1 : 2
    ? true
    : false;

/** `sameType<A, B>(true)` compiles only if the types are equal. Unlike an assignment, it rejects `any`. */
export function sameType<One, Other>(_isSame: IsSame<One, Other>): void {}
