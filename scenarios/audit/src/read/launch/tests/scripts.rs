//! Gives small scripts to both bash and the reader: the configuration is equal, or it is refused.

// The `sed -i` of macOS differs from that of the images.
#![cfg(target_os = "linux")]

use std::fs;
use std::process::Command;

use partitura::Problem;

use crate::read::launch::images::Image;
use crate::read::launch::machine::Machine;
use crate::read::launch::snippet::Snippet;
use crate::read::launch::store::Store;

const ENVIRONMENT: [(&str, &str); 3] = [("SITE", "backup-1"), ("EMPTY", ""), ("PAIR", "900  1")];

/// Each script stands between these two.
const BEFORE: &str = "echo replicaof master 6379 > r.conf\necho replica-priority 100 >> r.conf\n";
const AFTER: &str = "\nexec redis-server r.conf\n";

/// Prints the default of the image, the file, and each option as a line.
const STUB: &str = r#"#!/bin/sh
echo protected-mode no
case "$1" in --*) ;; *) cat "$1"; shift ;; esac
for word; do
    case "$word" in
        --*) printf '\n%s' "${word#--}" ;;
        '') printf ' ""' ;;
        *) printf ' %s' "$word" ;;
    esac
done
echo
"#;

/// The reader must understand these.
const ORDINARY: &[&str] = &[
    r#"echo "replica-priority 0" >> r.conf"#,
    "echo port 7000 > r.conf # echo port 1 > r.conf",
    "echo 'port 7000'>>r.conf; echo >> r.conf",
    "echo port 7000 >> new.conf && exec redis-server new.conf",
    "echo starting >&2\necho starting > /dev/null 2>&1",
    r#"echo "dir /$SITE/${SITE}x" '$SITE' \$SITE "\$a \b"x > /dev/null"#,
    r#"echo "dir /$SITE/${SITE}x" '$SITE' \$SITE "\"a\"" >> r.conf"#,
    r#"echo save $PAIR >> r.conf; echo "save $PAIR" >> r.conf"#,
    r#"echo "port ${PORT:-7000} ${EMPTY:-1} ${SITE:-2} ${SITE:?unset}${NONE:-}" >> r.conf"#,
    "PORT=7000\nNEXT=\"$PORT\"1\necho port $NEXT >> r.conf",
    "export PORT=7000\nsh -c 'echo port $PORT >> r.conf'",
    "PORT=7000\nsh -c 'echo port ${PORT:-1} >> r.conf'",
    "SITE=main\nsh -c 'echo dir $SITE >> r.conf'",
    "sh -c 'SITE=main'\necho dir $SITE >> r.conf",
    "SITE=main sh -c 'echo dir $SITE >> r.conf'\necho dir $SITE >> r.conf",
    r#"printf 'port 7000\ndir %s\n' "$SITE" >> r.conf"#,
    r#"printf '%s\n' "port 7000" "timeout 5" > r.conf"#,
    "printf 'port 7000' >> r.conf",
    "cat > r.conf <<END\nport ${PORT:-7000}\n\ndir \"$SITE\" '$SITE' \\$SITE\nEND",
    "cat <<'END' >> r.conf\ndir $SITE \\$SITE\nEND",
    "cat <<-END >> r.conf\n\tport 7000\n\tEND",
    "cp r.conf s.conf\necho port 7000 >> s.conf\nexec redis-server s.conf",
    "mkdir -p etc && cp r.conf etc/ && chmod 644 etc/r.conf && exec redis-server etc/r.conf",
    "echo port 7000 > more\ncat more >> r.conf",
    "sed -i 's/priority 100/priority 0/' r.conf",
    r#"sed -i -e "s|master|$SITE|g" -e 's/0/1/;s/9/8/g' r.conf"#,
    "echo 'port $PORT ${PORT}' >> r.conf\nsed -i 's/\\$PORT/1/; s/${PORT}/2/' r.conf",
    "echo bind 192.0.2.1 >> r.conf\nsed -i s/192.0.2.1/192.0.2.2/ r.conf",
    "sed s/100/0/ r.conf > s.conf\nexec redis-server s.conf",
    "sed s/100/0/ r.conf > r.conf",
    "set -euo pipefail\nsleep 0",
    "until [ -f r.conf ]; do echo waiting >&2; sleep 1; done && echo port 7000 >> r.conf",
    "while ! grep -q master r.conf\ndo\n  sleep 1\ndone",
    "while true; do test -f r.conf && break; sleep 1; done",
    "chown nobody none 2>/dev/null || true",
    "if [ -f r.conf ]; then echo found >&2; else echo missing >&2; fi",
    "exec redis-server r.conf \\\n  --replica-priority 0 --save \"\" $EMPTY",
    "FLAGS='--port 7000 --timeout 5'\nexec env A=1 redis-server $FLAGS",
    r#"exec sh -c 'exec "$@"' sh redis-server r.conf --save """#,
    "exec sh -s <<END\necho port 7000 >> r.conf\nexec redis-server r.conf\nEND",
    "echo 'echo port 7000 >> r.conf' > more.sh\nsh more.sh",
];

/// The reader can refuse these. The first eight were misread once.
const UNUSUAL: &[&str] = &[
    "if [[ \"$SITE\" == backup-* ]]; then\n  echo replica-priority 0 >> r.conf\nfi",
    "if [ \"x$MAY_LEAD\" = \"x\" ]; then\n  echo replica-priority 0 >> r.conf\nfi",
    "demote() {\n  echo replica-priority 0 >> r.conf\n}",
    r#"sed -i "s/priority .../priority 0/" r.conf"#,
    r"sed -i 's/priority\s100/priority 0/' r.conf",
    "echo port 1 > more\nrm more\nif [ -f more ]; then\n  cat more >> r.conf\nfi",
    "PRIORITY=100\nunset PRIORITY\necho \"replica-priority ${PRIORITY:-0}\" >> r.conf",
    "if [ \"$SITE\" = backup-1 ]; then\n  exec redis-server r.conf --replica-priority 0\nfi",
    "function echo { :; }\necho port 1 >> r.conf",
    "case $SITE in main) echo port 1 >> r.conf ;; *) echo port 2 >> r.conf ;; esac",
    "eval 'echo port 1 >> r.conf'",
    "echo PORT=1 > vars\n. ./vars\necho port ${PORT:-2} >> r.conf",
    "echo PORT=1 > vars\nsource vars\necho port ${PORT:-2} >> r.conf",
    "read PORT <<END\n1\nEND\necho port ${PORT:-2} >> r.conf",
    ": ${PORT:=1}\necho port ${PORT:-2} >> r.conf",
    "printf -v PORT 1\necho port ${PORT:-2} >> r.conf",
    "PORT=1 | true\necho port ${PORT:-2} >> r.conf",
    "(PORT=1)\necho port ${PORT:-2} >> r.conf",
    "[ -z \"$SITE\" ] && PORT=1\necho port ${PORT:-2} >> r.conf",
    "A=1\nA=2 B=$A\necho port $B >> r.conf",
    "IFS=-\necho dir $SITE >> r.conf",
    "echo port $NONE 1 >> r.conf",
    "echo port ${UID:-none} >> r.conf",
    "echo port ${SITE#backup-} >> r.conf",
    "echo port $((1 + 1)) >> r.conf",
    "echo port $(echo 1) `echo 2` >> r.conf",
    "A=$(sed -i s/100/0/ r.conf)",
    "echo dir r.* {a,b} >> r.conf",
    "A='r.*'\necho dir $A >> r.conf",
    "echo replica-priority 0>> r.conf >&2",
    "echo port 1 >> r.conf >&2",
    "echo -n 'port 1' >> r.conf\necho 2 >> r.conf",
    r"echo -e 'port 1\ntimeout 2' >> r.conf",
    r"echo 'port 1\ntimeout 2' >> r.conf",
    "printf 'port 1' >> r.conf\necho 2 >> r.conf",
    r"printf 'port %03d\n' 1 >> r.conf",
    "{ echo port 1; echo timeout 2; } >> r.conf",
    "echo port 1 | tee -a r.conf > /dev/null",
    "echo port 1 | sed s/1/2/ >> r.conf",
    "for port in 1 2; do echo port $port >> r.conf; done",
    "if true; then echo port 1; fi >> r.conf",
    "false && echo port 1 >> r.conf",
    "true || echo port 1 >> r.conf",
    "grep -q none r.conf && echo port 1 >> r.conf",
    "! true && echo port 1 >> r.conf",
    "sh -c 'test -f none' && echo port 1 >> r.conf",
    "exit 0",
    "[ -f r.conf ] && exit 1",
    "exec sleep 0",
    "exec >> r.conf\necho port 1",
    "set -e\n[ -f none ]",
    "set -u\necho $NONE",
    "set -C\necho port 1 > r.conf",
    "mkdir etc\ncd etc\necho port 1 > r.conf\ncd ..",
    "echo port 1 > s.conf\ncp -n s.conf r.conf",
    "echo port 1 > s.conf\nmv s.conf r.conf",
    "truncate -s 0 r.conf",
    "sed -i /priority/d r.conf",
    "sed -i 's/^replica-.*/port 1/' r.conf",
    "sed -i 's/100/&0/' r.conf",
    "sed -E -i 's/0{2}/1/' r.conf",
    "sed -n -i s/100/0/ r.conf",
    "redis-server r.conf &\nwait",
    "exec nice redis-server r.conf --port 1",
];

/// The configuration with which bash starts the server; empty if it starts none.
fn of_bash(script: &str, test: &str) -> Vec<String> {
    let folder = std::env::temp_dir().join(format!("partitura-{test}-{}", std::process::id()));
    fs::create_dir_all(&folder).unwrap();
    let bash = |commands: &str| {
        let mut command = Command::new("bash");
        command.env_clear().envs(ENVIRONMENT).env("STUB", STUB);
        command.env("PATH", format!("{}:/usr/bin:/bin", folder.display()));
        command.current_dir(&folder).args(["-c", commands]).output().unwrap().stdout
    };
    // A program that this process writes can be busy while another test forks.
    bash("printf %s \"$STUB\" > redis-server && chmod +x redis-server");
    let output = String::from_utf8(bash(script)).unwrap();
    fs::remove_dir_all(&folder).unwrap();
    output.lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// The configuration with which the reader starts the server; empty if it starts none.
fn of_reader(script: &str) -> Result<Vec<String>, Problem> {
    let at = Snippet { path: "start.sh".to_owned(), number: 1, text: String::new() };
    let mut store = Store::new(&[]);
    let mut machine = Machine::new(&mut store);
    machine.image = Some(Image::Redis);
    for (name, value) in ENVIRONMENT {
        machine.variables.set(name, at.with(value));
    }
    machine.run(&at.with(script))?;
    let lines = machine.drafts.iter().flat_map(|draft| &draft.lines);
    Ok(lines.map(|line| line.text.trim().to_owned()).collect())
}

#[test]
fn ordinary_scripts_give_the_configuration_of_bash() {
    for middle in ORDINARY {
        let script = format!("{BEFORE}{middle}{AFTER}");
        let read = of_reader(&script).unwrap_or_else(|problem| panic!("{script}{problem}"));
        assert!(!read.is_empty(), "{script}");
        assert_eq!(read, of_bash(&script, "ordinary"), "{script}");
    }
}

#[test]
fn unusual_scripts_give_the_configuration_of_bash_or_are_refused() {
    for middle in UNUSUAL {
        let script = format!("{BEFORE}{middle}{AFTER}");
        let real = of_bash(&script, "unusual");
        if let Ok(read) = of_reader(&script) {
            assert_eq!(read, real, "{script}");
        }
    }
}

#[test]
fn refusal_names_the_line_and_quotes_nothing() {
    for middle in ["hunter2 r.conf", "echo $hunter2", "sed -i /hunter2/d r.conf", "hunter2() {"] {
        let message = of_reader(&format!("{BEFORE}{middle}{AFTER}")).unwrap_err().to_string();
        assert!(message.starts_with("start.sh:3:") && !message.contains("hunter2"), "{message}");
    }
}

#[test]
fn script_that_starts_no_server_is_not_refused() {
    let script = "fill() { redis-cli set a $1; }\nfor n in $(seq 9); do fill $n; done";
    assert!(of_reader(script).unwrap().is_empty());
}

#[test]
fn variable_that_compose_leaves_open_is_not_taken_from_the_container() {
    let compose = "services:\n  a:\n    image: redis\n    environment: [PORT=7000]\
                   \n    command: sh -c 'redis-server --port $PORT'";
    let found = crate::read::tests::of_texts(&[("compose.yaml", compose)]);
    assert!(found.unwrap_err().to_string().contains("unfilled template"));
}
