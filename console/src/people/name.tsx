/** A person by display name. The tooltip has the username. */
import { Fragment } from "preact";
import { Copy } from "../parts/small.tsx";
import { useLabel } from "./directory.ts";
import { type Label, labelText } from "./label.ts";

interface Props {
  username: string;
  href?: string | undefined;
  /** Without the button that copies the username, as inside a link or a sentence. */
  isPlain?: boolean;
}

export function PersonName({ username, href, isPlain }: Props) {
  const label = useLabel(username);
  const showsUsername = (label.qualifier ?? label.name) === username;
  const title = showsUsername ? labelText(label) : `${labelText(label)}\nUsername: ${username}`;
  const text = <LabelView label={label} />;
  const name = href ? (
    <a href={href} title={title}>
      {text}
    </a>
  ) : (
    <span title={title}>{text}</span>
  );
  if (isPlain || showsUsername) return name;
  return (
    <span class="person">
      {name}
      <Copy text={username} what={`username ${username}`} />
    </span>
  );
}

export function PersonNames({
  usernames,
  isPlain = false,
}: {
  usernames: readonly string[];
  isPlain?: boolean;
}) {
  const items = [...new Set(usernames)].map((it, at, all) => (
    <Fragment key={it}>
      {at > 0 && " "}
      <span class="person-item">
        <PersonName username={it} isPlain={isPlain} />
        {at < all.length - 1 && ","}
      </span>
    </Fragment>
  ));
  return <>{items}</>;
}

export function LabelView({ label: { name, qualifier } }: { label: Label }) {
  if (qualifier === undefined) return <>{name}</>;
  return (
    <>
      <bdi>{name}</bdi> <bdi class="qualifier">({qualifier})</bdi>
    </>
  );
}
