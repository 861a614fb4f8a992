/** Makes a seekable WebM video of any size, by repeating one picture. A lossy WebP picture is a key frame of VP8. */

const FRAMES_A_SECOND = 10;

const whole = (value: number): Buffer => Buffer.from(value.toString(16).padStart(16, '0'), 'hex');

/** An element of EBML. Every size and number has 8 bytes, so positions are known in advance. */
function element(id: string, ...content: (Buffer | number | string)[]): Buffer {
  const body = Buffer.concat(
    content.map((each) => (typeof each === 'number' ? whole(each) : Buffer.from(each))),
  );
  return Buffer.concat([Buffer.from(id, 'hex'), whole(body.length).fill(1, 0, 1), body]);
}

export function webmOf(webp: Buffer, width: number, height: number, bytes: number): Blob {
  const at = webp.indexOf('VP8 ') + 8;
  const frame = webp.subarray(at, at + webp.readUInt32LE(at - 4));
  const seconds = Array.from(
    { length: Math.ceil(bytes / frame.length / FRAMES_A_SECOND) },
    (_, n) => n,
  );
  const blocks = Array.from({ length: FRAMES_A_SECOND }, (_, n) => {
    const ms = (n * 1000) / FRAMES_A_SECOND;
    return element('a3', Buffer.from([0x81, ms >> 8, ms & 255, 0x80]), frame);
  });
  const clusters = seconds.map((n) => element('1f43b675', element('e7', n * 1000), ...blocks));
  const duration = Buffer.alloc(8);
  duration.writeDoubleBE(seconds.length * 1000);
  const picture = element('e0', element('b0', width), element('ba', height));
  const track = [element('d7', 1), element('73c5', 1), element('83', 1), element('86', 'V_VP8')];
  const headOf = (firstAt: number): Buffer => {
    const cues = seconds.map((n) => {
      const position = element('f1', firstAt + n * Number(clusters[0]?.length));
      return element('bb', element('b3', n * 1000), element('b7', element('f7', 1), position));
    });
    return Buffer.concat([
      element('1549a966', element('2ad7b1', 1e6), element('4489', duration)),
      element('1654ae6b', element('ae', ...track, picture)),
      element('1c53bb6b', ...cues),
    ]);
  };
  const segment = element('18538067', headOf(headOf(0).length), ...clusters);
  return new Blob([element('1a45dfa3', element('4282', 'webm')), segment] as never, {
    type: 'video/webm',
  });
}
