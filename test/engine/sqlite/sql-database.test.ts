import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { databaseContract } from '../../platform/contract/database-contract.js';

databaseContract('SqlDatabase', openSqlDatabase);
