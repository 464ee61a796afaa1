import { linkTo } from "../net/route.ts"

/** The services that read a file, each with the way to its stack. */
export function Users({ services }: { services: string[] }) {
  if (services.length === 0) return <span class="hint">no service</span>
  return <>{services.map((service, at) => <>
    {at > 0 && ", "}<a href={linkTo("stacks", service.split(".")[0]!)}>{service}</a>
  </>)}</>
}
