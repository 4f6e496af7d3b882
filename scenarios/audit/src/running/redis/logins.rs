//! Replaces passwords and the names of users by numbers, which show only which of them are equal.

use std::fmt::Write;

use sha2::{Digest, Sha256};

use super::reading::Reading;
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
        let mut account = Account { user, ..Account::default() };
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

/// The position of a text among those seen so far, from 1.
fn number(seen: &mut Vec<String>, text: &str) -> usize {
    if let Some(index) = seen.iter().position(|known| known == text) {
        return index + 1;
    }
    seen.push(text.to_owned());
    seen.len()
}
