// A card has only the reference to its photo. The bytes come when a page shows it.
import type { FileState, LinkedKeyspace } from 'syncline';
import { useFile } from 'syncline/react';

const captions: Record<FileState, string> = {
  unsent: 'Not uploaded yet',
  here: '',
  fetching: 'Loading',
  elsewhere: 'Not in this browser yet',
  missing: 'Not at the server yet',
  refused: 'Refused',
};

export async function setPhoto(board: LinkedKeyspace, card: string, photo: File): Promise<void> {
  board.doc(card).mergeExisting({ photo: await board.attach(photo) });
}

export function Photo({ board, reference }: { board: LinkedKeyspace; reference: string }) {
  const { state, url, bytesDone, size, message } = useFile(board, reference);
  return (
    <figure className="photo" data-testid="photo" data-state={state}>
      {url !== undefined && <img src={url} alt="The card's photo" draggable={false} />}
      {state !== 'here' && (
        <figcaption>
          {captions[state]}
          {state === 'refused' && `: ${String(message)}`}
          {bytesDone > 0 && <progress value={bytesDone} max={size} />}
        </figcaption>
      )}
    </figure>
  );
}
