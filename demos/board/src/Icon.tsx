const paths = {
  grip: 'M6 3.5h0M10 3.5h0M6 8h0M10 8h0M6 12.5h0M10 12.5h0',
  plus: 'M8 3v10M3 8h10',
  cross: 'M4.5 4.5l7 7M11.5 4.5l-7 7',
  up: 'M4 10l4-4 4 4',
  note: 'M3 4h10M3 8h10M3 12h6',
  filter: 'M2.5 3.5h11L9.5 8.5v4l-3 1v-5z',
  undo: 'M5.5 3L2.5 6l3 3M3 6h7a3.5 3.5 0 010 7H7',
  redo: 'M10.5 3l3 3-3 3M13 6H6a3.5 3.5 0 000 7h3',
  refresh: 'M13.3 9a5.4 5.4 0 11-1-4.3M13 2v3.3H9.7',
  comment: 'M2.5 3h11v8H7.5l-3 2.5V11h-2z',
  pen: 'M3 13l.7-3L11 2.7 13.3 5 6 12.3z',
  photo: 'M2 3h12v10H2zM2 11l4-4 5 6M11 6h0',
  people: 'M6 7.5a2.3 2.3 0 100-4.6 2.3 2.3 0 000 4.6M1.8 13.3c.5-4.2 7.9-4.2 8.4 0M12.5 5v4M10.5 7h4',
  leave: 'M6 2.5H3v11h3M10.5 5l3 3-3 3M13 8H6.5',
};

export function Icon({ name }: { name: keyof typeof paths }) {
  return (
    <svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true">
      <path
        d={paths[name]}
        fill="none"
        stroke="currentColor"
        strokeWidth={name === 'grip' ? 2.2 : 1.6}
        strokeLinecap="round"
        strokeLinejoin="round"
      />
    </svg>
  );
}
