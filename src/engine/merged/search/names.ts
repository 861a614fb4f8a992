/** The names in the SQL of a search. */

/** The column that a search adds to its table's. */
export const SEARCH_RANK = 'search_rank';
/** Takes the typed words and a row's texts, and returns `Ranking.rankOf`. */
export const RANK_FUNCTION = 'hearsay_rank';
/** The alias of a searched table, by which a replica finds the places for its index. */
export const SEARCHED = 'hearsay_searched';
