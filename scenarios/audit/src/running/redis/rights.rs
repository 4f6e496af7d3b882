//! Evaluates the lines of `ACL LIST` for the commands of Sentinels and replicas.

use serde::{Deserialize, Serialize};

use super::reading::Reading;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Right {
    Info,
    Multi,
    Slaveof,
    ConfigRewrite,
    ClientKill,
    Exec,
    Psync,
    Replconf,
}

/// Whether the Sentinels may promote a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Promotion {
    Allowed,
    Lacks(Right),
    Unknown,
}

impl Right {
    pub(crate) const fn command(self) -> &'static str {
        match self {
            Self::Info => "info",
            Self::Multi => "multi",
            Self::Slaveof => "slaveof",
            Self::ConfigRewrite => "config|rewrite",
            Self::ClientKill => "client|kill",
            Self::Exec => "exec",
            Self::Psync => "psync",
            Self::Replconf => "replconf",
        }
    }

    /// True for the command, its parent, and the categories that `COMMAND INFO` lists for it.
    fn is_meant_by(self, name: &str) -> bool {
        let categories: &[&str] = match self {
            Self::Info => &["@slow", "@dangerous"],
            Self::Multi => &["@fast", "@transaction"],
            Self::Exec => &["@slow", "@transaction"],
            Self::ClientKill => &["@admin", "@slow", "@dangerous", "@connection"],
            Self::Slaveof | Self::ConfigRewrite | Self::Psync | Self::Replconf => {
                &["@admin", "@slow", "@dangerous"]
            }
        };
        let parent = self.command().split('|').next().unwrap_or_default();
        ["@all", parent, self.command()].contains(&name) || categories.contains(&name)
    }

    /// The last rule for a command decides. Each selector in parentheses can grant it, too.
    pub(super) fn is_granted(self, line: &str) -> bool {
        line.split(" (").any(|selector| {
            let mut rules = selector.trim_end_matches(')').rsplit(' ');
            let last = rules.find(|rule| {
                rule.strip_prefix(['+', '-']).is_some_and(|name| self.is_meant_by(name))
            });
            last.is_some_and(|rule| rule.starts_with('+'))
        })
    }
}

impl Promotion {
    /// Unless `CLIENT LIST` shows the users of all its `sentinels`, they can be any user.
    pub(super) fn of(server: &Reading, sentinels: usize) -> Self {
        let seen = &server.sentinel_users;
        let are_all_seen = seen.len() >= sentinels.max(1);
        let mut results = Vec::new();
        for line in server.users.iter().flatten() {
            let name = line.split(' ').nth(1).unwrap_or_default();
            let is_candidate = if are_all_seen {
                seen.iter().any(|user| user == name)
            } else {
                line.contains(" on ")
            };
            if is_candidate {
                results.push(Self::by_user(line));
            }
        }
        results.dedup_by_key(|result| *result == Self::Allowed);
        if let [unanimous] = results[..] { unanimous } else { Self::Unknown }
    }

    /// `sentinelSendSlaveOf` sends a transaction, which one refused command aborts. If `MULTI`
    /// itself is refused, the others run one by one.
    fn by_user(line: &str) -> Self {
        let mut needed = vec![Right::Info, Right::Slaveof];
        if Right::Multi.is_granted(line) {
            needed.extend([Right::ConfigRewrite, Right::ClientKill, Right::Exec]);
        }
        needed.into_iter().find(|right| !right.is_granted(line)).map_or(Self::Allowed, Self::Lacks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promotion_needs_each_command_of_its_transaction() {
        for (rules, expected) in [
            ("+@all", Promotion::Allowed),
            ("+@all -client", Promotion::Lacks(Right::ClientKill)),
            ("+@all -@admin", Promotion::Lacks(Right::Slaveof)),
            ("+@all -@admin +config +client|kill (-@all +slaveof)", Promotion::Allowed),
            ("-@all +@transaction +@admin -config|set +info", Promotion::Allowed),
            ("-@all +info +slaveof", Promotion::Allowed),
        ] {
            assert_eq!(Promotion::by_user(&format!("user a on &* {rules}")), expected, "{rules}");
        }
    }
}
