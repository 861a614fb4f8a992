import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { databaseContract } from '../../contract/database-contract.js';

databaseContract('SqlDatabase', openSqlDatabase);
