// Ranks lessons as `partitura list` does. `scenarios/src/cli/ranking` and `glossary` explain the
// rules, and a test in the browser compares both.

const SPELLINGS = new Map(SEARCH.variants);
/** The most characters of a Chinese spelling. */
const SPELLING_MAX = 4;
/** From a full-width form to its ASCII character. */
const FULL_WIDTH = 0xfee0;

/** @param {string} text */
function isChinese(text) {
  return /[\u4e00-\u9fff]/.test(text);
}

/** Lower case and half width, with single spaces and no separators in numbers. @param {string} text */
function plainText(text) {
  const narrow = text.replace(/[\uff01-\uff5e]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - FULL_WIDTH));
  const joined = narrow.replace(/(?<=\d)[,_'](?=\d{3}(?!\d))/g, "");
  return joined.toLowerCase().replace(/[-_\s]+/g, " ").trim();
}

/** @param {string} word */
function singular(word) {
  if (word.length <= 3 || /(ss|us|is)$/.test(word)) return word;
  if (word.endsWith("ies")) return word.replace(/ies$/, "y");
  if (/(shes|sses|tches|xes)$/.test(word)) return word.replace(/es$/, "");
  return word.replace(/s$/, "");
}

/** The first word of a text that begins with a letter or a digit. @param {string} text */
function firstWord(text) {
  const latin = text.match(/^[a-z\d]+/);
  if (latin) return latin[0];
  const letters = [...text].slice(0, SPELLING_MAX);
  const beginnings = letters.map((_, last) => letters.slice(0, last + 1).join(""));
  return beginnings.findLast((word) => SPELLINGS.has(word)) ?? letters[0];
}

/** @param {string} text */
function searchWords(text) {
  const words = [];
  let rest = plainText(text);
  while ((rest = rest.replace(/^[^\p{Alphabetic}\p{N}]+/u, ""))) {
    const written = firstWord(rest);
    const word = SPELLINGS.get(written) ?? singular(written);
    words.push(SPELLINGS.get(word) ?? word);
    rest = rest.slice(written.length);
  }
  return words.join(" ").split(" ").filter(Boolean);
}

/** @param {string[]} words @returns {Phrase} */
function phraseOf(words) {
  return ` ${words.join(" ")} `;
}

/** @param {Phrase} whole @param {Phrase} part */
function hasPhrase(whole, part) {
  return part.trim() !== "" && whole.includes(part);
}

/** @param {Phrase} one @param {Phrase} other */
function areAlike(one, other) {
  return one.trim() !== "" && one.replaceAll(" ", "") === other.replaceAll(" ", "");
}

/** @param {string} text */
function termNamed(text) {
  return SEARCH.terms.find(({ names }) => names.includes(plainText(text)));
}

/** A test for plain texts that contain a word or another name of its term. @param {string} word */
function wordTest(word) {
  const own = plainText(word);
  const protocols = SEARCH.aliases.filter(([alias]) => alias === own).map(([, name]) => plainText(name));
  const aliases = [...(termNamed(word)?.names ?? []), ...protocols];
  return (/** @type {string} */ text) => text.includes(own) || aliases.some((alias) => {
    // An abbreviation is a part of too many words.
    const isShort = /^[ -~]{0,3}$/.test(alias);
    return isShort ? text.split(/[^a-z\d]/).includes(alias) : text.includes(alias);
  });
}

/** The words of one search. */
class Query {
  /** @param {string} text @param {boolean} isSiteChinese */
  constructor(text, isSiteChinese) {
    const written = phraseOf(searchWords(text));
    const isLike = (/** @type {Phrase} */ phrase) => areAlike(phrase, written);
    const isSpelling = (/** @type {SearchTerm} */ { names, phrases }) => phrases.slice(0, names.length).some(isLike);
    this.text = text;
    this.readsChinese = isSiteChinese || isChinese(text);
    this.term = termNamed(text) ?? SEARCH.terms.find(isSpelling);
    const others = SEARCH.terms.filter((term) => term !== this.term && term.phrases.some(isLike));
    this.terms = this.term ? [this.term, ...others] : others;
    this.hasTerm = SEARCH.terms.some(({ phrases }) => phrases.some((phrase) => hasPhrase(written, phrase)));
    // All names of a term have the same order.
    this.phrase = this.term?.phrases[0] ?? written;
    this.words = this.phrase.split(" ").filter(Boolean).slice(0, SEARCH.limits.words);
    this.protocols = SEARCH.options.filter(([option]) => areAlike(option, this.phrase)).map(([, name]) => name);
    this.together = wordTest(text);
    this.apart = text.trim().split(/\s+/).map(wordTest);
    this.parts = this.rowsOfWords();
  }

  /** That of the most important text with the phrase, or 0.
   * @param {SearchCandidate} candidate @param {Phrase} phrase */
  weightOf({ subjects, texts, chineseTexts }, phrase) {
    if (subjects.includes(phrase)) return SEARCH.subjectWeight;
    const all = this.readsChinese ? [...texts, ...chineseTexts] : texts;
    return Math.max(0, ...all.filter(([, text]) => hasPhrase(text, phrase)).map(([weight]) => weight));
  }

  /** Each short row of words, with its value for each candidate. */
  rowsOfWords() {
    const { words } = this;
    return words.flatMap((word, start) => {
      const shortest = isChinese(word) && words.length > 1 ? 2 : 1;
      const rows = [];
      for (let end = start + shortest; end <= Math.min(words.length, start + SEARCH.limits.part); end++) {
        const phrase = phraseOf(words.slice(start, end));
        const weights = SEARCH.candidates.map((candidate) => this.weightOf(candidate, phrase));
        const having = Math.max(1, weights.filter(Boolean).length);
        const rarity = Math.min(8, Math.floor(Math.sqrt(weights.length / having))) + 8;
        rows.push({ start, end, values: weights.map((weight) => weight * rarity) });
      }
      return rows;
    });
  }

  /** @param {number} candidate Its position. */
  scoreOf(candidate) {
    let score = 0;
    let length = 0;
    let missing = 0;
    this.words.forEach((word, position) => {
      const around = this.parts.filter(({ start, end }) => start <= position && position < end);
      const value = Math.max(0, ...around.map(({ values }) => values[candidate]));
      const share = isChinese(word) ? 1 : 3;
      score += share * value;
      length += share;
      if (value === 0) missing += share;
    });
    return { score, hasMost: 3 * missing < length };
  }

  /** The rank of a lesson that the search names, itself or by a term. @param {string} name */
  namedRank(name) {
    if (plainText(name) === plainText(this.text)) return [0, 0, 0];
    const ranks = this.terms.map(({ lessons }, order) => [1, lessons.indexOf(name), order]);
    return ranks.filter(([, position]) => position >= 0).sort(compareRanks).at(0);
  }

  /** @param {SearchCandidate} candidate */
  isIn(candidate) {
    const text = this.readsChinese ? `${candidate.plain} ${candidate.chinesePlain}` : candidate.plain;
    return this.weightOf(candidate, this.phrase) > 0 || this.protocols.includes(candidate.protocol)
      || this.together(text) || this.apart.every((occurs) => occurs(text));
  }

  /** The names of the scenarios that fit, the best one first. */
  ranked() {
    /** @typedef {{ name: string, rank: number[] }} Hit */
    /** @type {Hit[]} */
    const found = [];
    /** @type {Hit[]} */
    const partial = [];
    SEARCH.candidates.forEach((candidate, position) => {
      const { score, hasMost } = this.scoreOf(position);
      const named = this.namedRank(candidate.name);
      const hit = { name: candidate.name, rank: named ?? [2, -score * candidate.suitability, 0] };
      if (named || this.isIn(candidate)) found.push(hit);
      else if (!this.terms.length && score > 0 && (this.hasTerm || hasMost)) partial.push(hit);
    });
    const byRank = (/** @type {Hit} */ one, /** @type {Hit} */ other) => compareRanks(one.rank, other.rank);
    found.push(...partial.sort(byRank).slice(0, SEARCH.limits.partial));
    return found.sort(byRank).map(({ name }) => name);
  }
}

/** @param {number[]} one @param {number[]} other */
function compareRanks(one, other) {
  return one.map((value, index) => value - other[index]).find(Boolean) ?? 0;
}
