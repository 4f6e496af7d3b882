//! The address of a running server, with the passwords and certificates that it needs.

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use partitura::Problem;
use percent_encoding::percent_decode_str;

use super::connection::ips_of;
use super::in_parallel;
use super::tls::Tls;
use crate::deployment::Address;
use crate::read::{valid_address, valid_host};

/// The most addresses in a list.
const ADDRESSES_MAX: usize = 250;
/// Also the default. Sentinels announce themselves every 2 s, so a shorter wait can miss them.
const TIMEOUT_MIN: Duration = Duration::from_secs(3);
const TIMEOUT_MAX: Duration = Duration::from_secs(600);

/// What the options of the command line say about logins and TLS.
#[derive(Clone, Default)]
pub struct Credentials {
    /// The name of a user; for etcd also `NAME:PASSWORD`.
    pub user: Option<String>,
    /// The password of the servers.
    pub password: Option<String>,
    /// The password of Sentinels, if it differs.
    pub sentinel_password: Option<String>,
    /// Connects with TLS even if no other option implies that.
    pub has_tls: bool,
    /// The authorities that are trusted instead of those of the system.
    pub cacert: Option<PathBuf>,
    /// The certificate of the client.
    pub cert: Option<PathBuf>,
    /// The key of that certificate.
    pub key: Option<PathBuf>,
    /// The name that is sent to the servers, and expected in their certificates.
    pub sni: Option<String>,
    /// Accepts any certificate.
    pub is_insecure: bool,
}

/// A running system, as an address such as `redis://HOST:PORT` names it.
pub struct Target {
    pub(super) scheme: Scheme,
    /// At least one.
    pub(super) addresses: Vec<Address>,
    /// True if a misplaced password can have been read as one of those addresses.
    may_hold_password: bool,
    pub(super) login: Option<Login>,
    pub(super) sentinel_login: Option<Login>,
    /// The time for connecting, and for each reply.
    pub(super) timeout: Duration,
    /// `None` for plain connections.
    pub(super) tls: Option<Tls>,
    /// True if the audit runs in Kubernetes, whose pods do not show their machines.
    pub(super) is_in_pod: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scheme {
    Redis,
    Etcd,
    ZooKeeper,
}

#[derive(Clone)]
pub(super) struct Login {
    pub(super) user: Option<String>,
    pub(super) password: String,
}

impl Scheme {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Redis => "redis",
            Self::Etcd => "etcd",
            Self::ZooKeeper => "zookeeper",
        }
    }

    pub(super) const fn product(self) -> &'static str {
        match self {
            Self::Redis => "Redis",
            Self::Etcd => "etcd",
            Self::ZooKeeper => "ZooKeeper",
        }
    }

    const fn port(self) -> u16 {
        match self {
            Self::Redis => 6379,
            Self::Etcd => 2379,
            Self::ZooKeeper => 2181,
        }
    }
}

impl Target {
    /// True if an argument is meant as an address, and not as a path.
    pub fn is_address(argument: &str) -> bool {
        // The error for a missing file would quote the password of a mistyped address.
        let mut parts = Path::new(argument).ancestors().take_while(|path| !path.exists());
        let is_mistyped = parts.any(|missing| {
            let name = missing.file_name().unwrap_or_default();
            name.to_string_lossy().chars().any(|it| it.is_whitespace() || ":@=,;".contains(it))
        });
        argument.contains("://") || is_mistyped
    }

    /// Reads `SCHEME://[[USER]:PASSWORD@]HOST[:PORT][,HOST[:PORT]...]`. Options win over the
    /// address, and that over the variables of `redis-cli` and `etcdctl`, which `variable` reads.
    pub fn new(
        url: &str,
        credentials: &Credentials,
        variable: &dyn Fn(&str) -> Option<String>,
    ) -> Result<Self, Problem> {
        let Some((word, rest)) = url.split_once("://") else {
            let what = "the argument is neither a file nor an address with a scheme".to_owned();
            return Err(Problem { what, ..malformed() });
        };
        let (scheme, has_tls) = match word.to_ascii_lowercase().as_str() {
            "redis" | "valkey" => (Scheme::Redis, false),
            "rediss" | "valkeys" => (Scheme::Redis, true),
            "etcd" => (Scheme::Etcd, false),
            "etcds" => (Scheme::Etcd, true),
            "zookeeper" => (Scheme::ZooKeeper, false),
            "zookeepers" => (Scheme::ZooKeeper, true),
            _ => return Err(malformed()),
        };
        let (userinfo, hosts) = rest.rsplit_once('@').unwrap_or(("", rest));
        // In `HOST,password=a@b`, the end of the password would be shown as a host.
        let lowercase = userinfo.to_ascii_lowercase();
        let parts = lowercase.split([',', ';', '?', '&', ' ']).skip(1);
        let mut options = parts.filter_map(|part| part.split_once('='));
        if options.any(|(key, _)| key.contains("pass") || key.contains("auth")) {
            return Err(malformed());
        }
        // In `HOST:6379@PASSWORD`, the password would be sent to a name server.
        if userinfo.ends_with(&format!(":{}", scheme.port())) && !hosts.contains(':') {
            return Err(malformed());
        }
        // The number of a database, or a root of ZooKeeper, does not matter.
        let hosts = hosts.split('/').next().unwrap_or_default();
        let addresses = hosts.split(',').map(|text| address(text, scheme.port()));
        let addresses: Vec<Address> = addresses.collect::<Option<_>>().ok_or_else(malformed)?;
        if addresses.len() > ADDRESSES_MAX {
            return Err(Problem::new(format!("a list can have at most {ADDRESSES_MAX} addresses")));
        }
        let has_names = addresses.iter().any(|it| it.host.parse::<IpAddr>().is_err());

        let mut credentials = credentials.clone();
        credentials.has_tls |= has_tls;
        credentials.complete(scheme, userinfo, variable);
        let login = credentials.login(scheme)?;
        let sentinel_password = credentials.sentinel_password.clone();
        Ok(Self {
            scheme,
            addresses,
            may_hold_password: has_names && rest.contains(['@', ',']),
            login,
            sentinel_login: sentinel_password.map(|password| Login { user: None, password }),
            timeout: TIMEOUT_MIN,
            tls: Tls::of(&credentials, scheme)?,
            is_in_pod: variable("KUBERNETES_SERVICE_HOST").is_some(),
        })
    }

    /// Logs in to Sentinels as this ACL user, with their password or else that of the servers.
    pub fn set_sentinel_user(&mut self, user: &str) -> Result<(), Problem> {
        let Some(login) = self.sentinel_login.as_ref().or(self.login.as_ref()) else {
            let hint = "add `--sentinel-password`, or set PARTITURA_SENTINEL_AUTH".to_owned();
            return Err(Problem::new("`--sentinel-user` needs a password").hint(hint));
        };
        let password = login.password.clone();
        self.sentinel_login = Some(Login { user: Some(user.to_owned()), password });
        Ok(())
    }

    /// Sets the time for connecting, and for each reply.
    pub fn set_timeout(&mut self, timeout: Duration) -> Result<(), Problem> {
        if !(TIMEOUT_MIN..=TIMEOUT_MAX).contains(&timeout) {
            return Err(Problem::new("`--reply-timeout` must be between 3s and 10m"));
        }
        self.timeout = timeout;
        Ok(())
    }

    /// Removes the names that do not resolve from a list, since it can be `HOST,PASSWORD`. Keeps
    /// those with an unusual port, and all if none resolves.
    pub fn remove_unknown_hosts(&mut self) {
        if self.addresses.len() == 1 {
            return;
        }
        let usual_port = self.scheme.port();
        let known = in_parallel(&self.addresses, |address| {
            let is_host = address.port != usual_port || !ips_of(&address.host).is_empty();
            is_host.then(|| address.clone())
        });
        if known.iter().any(Option::is_some) {
            self.addresses = known.into_iter().flatten().collect();
        }
    }

    /// The address with which an error begins, unless that could show a password.
    pub(super) fn origin(&self) -> Option<String> {
        if self.may_hold_password { None } else { Some(self.to_string()) }
    }

    /// A name for its files, such as `redis-10.0.0.1-6379`.
    pub fn name(&self) -> String {
        let Address { host, port } = &self.addresses[0];
        format!("{}-{host}-{port}", self.scheme.name())
    }
}

impl Credentials {
    /// Fills in what the options lack.
    fn complete(
        &mut self,
        scheme: Scheme,
        userinfo: &str,
        variable: &dyn Fn(&str) -> Option<String>,
    ) {
        let decoded = |text: &str| {
            let text = percent_decode_str(text).decode_utf8_lossy().into_owned();
            if text.is_empty() { None } else { Some(text) }
        };
        // As for `redis-cli`, a single word before `@` is the password.
        let (user, password) = userinfo.split_once(':').unwrap_or(("", userinfo));
        self.user = self.user.take().or_else(|| decoded(user));
        self.password = self.password.take().or_else(|| decoded(password));
        match scheme {
            Scheme::Redis => {
                self.password = self.password.take().or_else(|| variable("REDISCLI_AUTH"));
                let own = self.sentinel_password.take();
                self.sentinel_password = own.or_else(|| variable("PARTITURA_SENTINEL_AUTH"));
            }
            Scheme::Etcd => {
                self.user = self.user.take().or_else(|| variable("ETCDCTL_USER"));
                self.password = self.password.take().or_else(|| variable("ETCDCTL_PASSWORD"));
                for (file, name) in [
                    (&mut self.cacert, "ETCDCTL_CACERT"),
                    (&mut self.cert, "ETCDCTL_CERT"),
                    (&mut self.key, "ETCDCTL_KEY"),
                ] {
                    *file = file.take().or_else(|| variable(name).map(PathBuf::from));
                }
            }
            Scheme::ZooKeeper => {}
        }
    }

    fn login(&self, scheme: Scheme) -> Result<Option<Login>, Problem> {
        let both = self.user.as_deref().and_then(|user| user.split_once(':'));
        let login = match (&self.user, &self.password, both) {
            (None, None, _) => return Ok(None),
            _ if scheme == Scheme::ZooKeeper => {
                let hint = "the audit reads only what ZooKeeper shows to every client".to_owned();
                return Err(Problem::new("`zookeeper://` takes no user or password").hint(hint));
            }
            (None, Some(_), _) if scheme == Scheme::Etcd => {
                let hint = "add `--user NAME`".to_owned();
                return Err(Problem::new("a password for etcd needs a user").hint(hint));
            }
            (user, Some(password), _) => Login { user: user.clone(), password: password.clone() },
            (_, None, Some((user, password))) if scheme == Scheme::Etcd => {
                Login { user: Some(user.to_owned()), password: password.to_owned() }
            }
            (Some(_), None, _) => {
                let hint = "add `--password`, or set REDISCLI_AUTH or ETCDCTL_PASSWORD".to_owned();
                return Err(Problem::new("the user has no password").hint(hint));
            }
        };
        Ok(Some(login))
    }
}

fn address(text: &str, usual_port: u16) -> Option<Address> {
    let has_port = text.contains(':') && !text.ends_with(']');
    if has_port {
        return valid_address(text);
    }
    Some(Address { host: valid_host(text)?, port: usual_port })
}

/// It does not quote the address, which can contain a password.
fn malformed() -> Problem {
    let hint = "write `redis://HOST:PORT`, `etcd://HOST:PORT` or `zookeeper://HOST:PORT`";
    Problem::new("this address is not understood").hint(hint.to_owned())
}

/// The address without its user and its password.
impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let addresses: Vec<String> = self.addresses.iter().map(Address::to_string).collect();
        let secure = if self.tls.is_some() { "s" } else { "" };
        write!(f, "{}{secure}://{}", self.scheme.name(), addresses.join(","))
    }
}

impl fmt::Debug for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn target(url: &str) -> Result<Target, Problem> {
        let variable = |name: &str| (name == "REDISCLI_AUTH").then(|| "of-variable".to_owned());
        Target::new(url, &Credentials::default(), &variable)
    }

    #[test]
    fn an_address_is_shown_without_its_password() {
        for (url, shown, password) in [
            ("redis://db", "redis://db:6379", "of-variable"),
            ("redis://:p%40ss@[::1]/0", "redis://[::1]:6379", "p@ss"),
            ("REDIS://app:a@b/c@DB:7000", "redis://db:7000", "a@b/c"),
            ("etcd://root:x@a:1,b", "etcd://a:1,b:2379", "x"),
        ] {
            let target = target(url).unwrap();
            assert_eq!(target.to_string(), shown);
            assert_eq!(target.login.unwrap().password, password);
        }
    }

    #[test]
    fn an_error_quotes_no_host_that_can_be_a_password() {
        for rest in ["db:7000@secret", "db@secret", "db -a se@cret", "db@app:1234", "db,secret"] {
            assert_eq!(target(&format!("redis://{rest}")).unwrap().origin(), None, "{rest}");
        }
        for url in ["redis://db", "redis://:secret@192.0.2.1"] {
            assert!(target(url).unwrap().origin().is_some(), "{url}");
        }
    }

    #[test]
    fn a_missing_file_with_several_words_counts_as_an_address() {
        for argument in ["db -a secret", "db\tse/cret", "db,secret", "db;secret"] {
            assert!(Target::is_address(argument), "{argument}");
            assert!(!target(argument).unwrap_err().to_string().contains("cret"), "{argument}");
        }
        assert!(!Target::is_address("missing/redis.conf"));
    }

    #[test]
    fn a_list_loses_a_word_that_is_no_host() {
        // The word is too long for a query to a name server.
        let mut list = target(&format!("redis://127.0.0.1,{}", "secret".repeat(11))).unwrap();
        list.remove_unknown_hosts();
        assert_eq!(list.to_string(), "redis://127.0.0.1:6379");
    }

    #[test]
    fn a_refusal_does_not_quote_the_address() {
        for url in
            ["http://u:secret@a", "redis://:secret", "redis://secret@", "zookeeper://secret@a"]
        {
            assert!(!target(url).unwrap_err().to_string().contains("secret"), "{url}");
        }
    }
}
