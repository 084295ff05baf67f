/** A list as a file for table programs: all that its search finds, not only the rows that are loaded. */
import { BASE } from "../address.ts";

interface Props {
  /** Its name in paths of the API: `user-tasks`. */
  list: string;
  search: object;
  /** Variables that become columns; only for process instances. */
  variables?: readonly string[];
}

export function Csv({ list, search, variables = [] }: Props) {
  const query = new URLSearchParams({ search: JSON.stringify(search) });
  for (const name of variables) query.append("variable", name);
  const address = `${BASE}/api/csv/${list}?${query}`;
  return (
    <a class="button" href={address} download={`${list}.csv`}>
      CSV
    </a>
  );
}
