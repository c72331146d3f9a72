// The JSON of `paceline graph`. display/graph/records.py describes the fields.

/** @import { Level } from "../core/records.js" */

/** @typedef {{x: number, y: number, width: number, height: number}} Frame */
/** @typedef {{source: string, text: string, is_blocking: boolean}} Relation */
/** @typedef {{id: string, kind: string, state: string, level: Level, blocked_by: string[]}} Entry */
/** @typedef {{frame: Frame, rows: Record<string, Frame>}} Box */
/** @typedef {{path: string, is_target: boolean, is_blocking: boolean}} Leg */
/**
 * @typedef {{frame: Frame, relations: Relation[], lines: string[], legs: Leg[],
 *   is_mandatory: boolean, is_apart: boolean, is_blocking: boolean}} Link
 */
/** @typedef {{width: number, height: number, boxes: Box[], links: Link[]}} Drawing */
/**
 * @typedef {{id: string, title: string, level: Level, entries: Entry[], relations: Relation[],
 *   drawing: Drawing}} Component
 */
/** @typedef {{cause: string, reason: string, paths: string[][], alike: string[]}} Blockage */
/** @typedef {{has_reasons: boolean, blockages: Blockage[], components: Component[]}} Graph */

export {};
