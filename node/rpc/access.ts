/** Finds out who sends a request, and notices when the node does not know them any more. */
import { isDeepStrictEqual } from 'node:util'
import { type CookieRequest, cookieIn } from './cookies.ts'
import type { IssuedTokens } from './issued-tokens.ts'
import type { Account, Visitor } from './roles.ts'
import type { Login, Sessions } from './sessions.ts'
import { bearerOf, type TokenStore } from './tokens.ts'

export interface AccessOptions {
  readonly tokens: TokenStore
  readonly issued: IssuedTokens
  readonly sessions: Sessions
  /** The name of the cookie with the id of a session. Nodes on one host share their cookies, so each has its own. */
  readonly cookie: string
  /** Whether everybody may read everything. */
  readonly openReads: boolean
}

export class Access {
  readonly sessions: Sessions
  readonly cookie: string
  readonly #tokens: TokenStore
  readonly #issued: IssuedTokens
  readonly #openReads: boolean
  /** By the headers of a request, whose account is asked for several times. Each search hashes the token. */
  readonly #logins = new WeakMap<object, Login>()

  constructor({ tokens, issued, sessions, cookie, openReads }: AccessOptions) {
    this.sessions = sessions
    this.cookie = cookie
    this.#tokens = tokens
    this.#issued = issued
    this.#openReads = openReads
    tokens.onChange(() => sessions.prune())
  }

  /**
   * Checks a token that somebody else has issued. Call this before the other methods. Throws RpcError if it is not valid, and
   * ServiceError `unavailable`.
   */
  check({ headers }: Pick<CookieRequest, 'headers'>): Promise<void> {
    return this.#issued.check(headers.authorization)
  }

  /** By a token or a session in the Authorization header, else by a session in the cookie. */
  accountOf(request: CookieRequest): Account | undefined {
    const { authorization } = request.headers
    if (authorization === undefined) {
      const id = this.sessionIn(request)
      return id === undefined ? undefined : this.sessions.find(id)
    }
    const known = this.#logins.get(request.headers)
    const login = known?.isValid() ? known : this.#tokens.loginBy(authorization)
    if (login) {
      this.#logins.set(request.headers, login)
      return login.account
    }
    const bearer = bearerOf(authorization)
    return (
      (bearer === undefined ? undefined : this.sessions.find(bearer)) ??
      this.#issued.find(authorization)?.account
    )
  }

  visitorOf(request: CookieRequest): Visitor {
    const { headers } = request
    // Browsers name the page that makes a request in one of these.
    const isPage = headers.origin !== undefined || headers['sec-fetch-site'] !== undefined
    return { account: this.accountOf(request), openReads: this.#openReads, isPage }
  }

  /** The id of a session in the cookie, valid or not. */
  sessionIn(request: CookieRequest): string | undefined {
    return cookieIn(request, this.cookie)
  }

  /** The login behind the token of a request. A session does not count. */
  loginBy({ headers }: Pick<CookieRequest, 'headers'>): Login | undefined {
    return this.#tokens.loginBy(headers.authorization)
  }

  /**
   * Calls `onGone` once the account of the request has ended or has other rights. Returns a function that ends the
   * watch. Strangers have nothing to lose.
   */
  watch(request: CookieRequest, onGone: () => void): () => void {
    const account = this.accountOf(request)
    if (account === undefined) return () => {}
    const check = () => {
      if (!isDeepStrictEqual(this.accountOf(request), account)) onGone()
    }
    const ends = [this.#tokens.onChange(check), this.sessions.onEnded(check)]
    const issued = this.#issued.find(request.headers.authorization)
    if (issued) {
      const timer = setTimeout(check, issued.endMs - Date.now()).unref()
      ends.push(() => clearTimeout(timer))
    }
    return () => {
      for (const end of ends) end()
    }
  }
}
