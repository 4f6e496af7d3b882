//! Replaces passwords and the names of users by numbers, which show only which of them are equal.

use std::fmt::Write;

use sha2::{Digest, Sha256};

use super::reading::Reading;
use super::rights::Right;
use crate::access::{Access, Bind, Login, Secret, User};
use crate::running::snapshot::{Account, Logins};

#[derive(Default)]
pub(super) struct Numbers {
    /// The SHA-256 of each password, as `ACL LIST` writes it.
    digests: Vec<String>,
    users: Vec<String>,
}

impl Numbers {
    /// `None` if the server refuses `CONFIG`.
    pub(super) fn logins(&mut self, reading: &Reading) -> Option<Logins> {
        let config = reading.config.as_ref()?;
        let value = |name: &str| config.get(name).map_or("", String::as_str);
        let lines = reading.users.as_ref();
        Some(Logins {
            sent_user: self.user(value("masteruser")),
            sent_password: self.password(value("masterauth")),
            required_password: self.password(value("requirepass")),
            users: lines.map(|lines| lines.iter().map(|line| self.account(line)).collect()),
        })
    }

    /// Reads `user NAME RULE...`.
    fn account(&mut self, line: &str) -> Account {
        let mut words = line.split(' ').skip(1);
        let user = self.user(words.next().unwrap_or_default());
        let may_replicate = Right::Psync.is_granted(line) && Right::Replconf.is_granted(line);
        let mut account = Account { user, may_replicate, ..Account::default() };
        // A selector in parentheses only adds rights.
        for rule in words.take_while(|word| !word.starts_with('(')) {
            match rule {
                "on" => account.is_on = true,
                "nopass" => account.passwords.push(0),
                "+@all" => account.has_all_commands = true,
                _ if rule.starts_with('-') => account.has_all_commands = false,
                _ => {
                    let digest = rule.strip_prefix('#');
                    account.passwords.extend(digest.map(|it| number(&mut self.digests, it)));
                }
            }
        }
        account
    }

    fn user(&mut self, name: &str) -> usize {
        if ["", "default"].contains(&name) { 0 } else { number(&mut self.users, name) }
    }

    fn password(&mut self, password: &str) -> usize {
        if password.is_empty() {
            return 0;
        }
        let mut digest = String::new();
        for byte in Sha256::digest(password) {
            let _infallible = write!(digest, "{byte:02x}");
        }
        number(&mut self.digests, &digest)
    }
}

impl Logins {
    /// The audit has connected to the server, so neither `bind` nor protected mode is in the way.
    pub(in crate::running) fn access(&self) -> Access {
        let secret = |number: &usize| match number {
            0 => Secret::Empty,
            _ => Secret::of(format!("password-{number}").as_bytes()),
        };
        let name = |number: usize| match number {
            0 => b"default".to_vec(),
            _ => format!("user-{number}").into_bytes(),
        };
        let user = |account: &Account| User {
            is_on: account.is_on,
            passwords: account.passwords.iter().map(secret).collect(),
            // Only the logins of replicas are judged with it.
            has_all_commands: account.has_all_commands || account.may_replicate,
            has_all_channels: true,
        };
        // `ACL LIST` also shows the user that `requirepass` makes.
        let is_implied = |account: &Account| {
            let is_plain = account.user == 0 && account.is_on && account.has_all_commands;
            is_plain && account.passwords == [self.required_password]
        };
        let accounts = self.users.iter().flatten().filter(|account| !is_implied(account));
        let sent_user = if self.sent_user == 0 { None } else { Some(name(self.sent_user)) };
        Access {
            bind: Some(Bind::Other),
            is_protected: Some(false),
            requirepass: Some(secret(&self.required_password)),
            users: accounts.map(|account| (name(account.user), user(account))).collect(),
            has_all_users: self.users.is_some(),
            to_servers: Login { user: sent_user, password: Some(secret(&self.sent_password)) },
            ..Access::default()
        }
    }
}

/// The position of a text among those seen so far, from 1.
fn number(seen: &mut Vec<String>, text: &str) -> usize {
    if let Some(index) = seen.iter().position(|known| known == text) {
        return index + 1;
    }
    seen.push(text.to_owned());
    seen.len()
}
