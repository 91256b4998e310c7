-- Lists the parts of the schema that all databases share, in the form of appdata_schema.sql.
SELECT name, make, remove, false, ''
FROM (
    SELECT 1, 'role ' || rolname, format('CREATE ROLE %I', rolname), format('DROP ROLE %I', rolname)
    FROM pg_authid WHERE oid >= 16384
    UNION ALL
    SELECT 2, 'the attributes of the role ' || rolname, format(
        'ALTER ROLE %I %sSUPERUSER %sINHERIT %sCREATEROLE %sCREATEDB %sLOGIN %sREPLICATION '
        '%sBYPASSRLS CONNECTION LIMIT %s PASSWORD %L VALID UNTIL %L', rolname,
        CASE WHEN NOT rolsuper THEN 'NO' END, CASE WHEN NOT rolinherit THEN 'NO' END,
        CASE WHEN NOT rolcreaterole THEN 'NO' END, CASE WHEN NOT rolcreatedb THEN 'NO' END,
        CASE WHEN NOT rolcanlogin THEN 'NO' END, CASE WHEN NOT rolreplication THEN 'NO' END,
        CASE WHEN NOT rolbypassrls THEN 'NO' END,
        rolconnlimit, rolpassword, coalesce(rolvaliduntil, 'infinity')), ''
    FROM pg_authid WHERE rolname NOT LIKE 'pg\_%'
    UNION ALL
    SELECT 3, format('the membership of %s in %s', member::regrole, roleid::regrole),
        format('GRANT %s TO %s%s',
            roleid::regrole, member::regrole, CASE WHEN admin_option THEN ' WITH ADMIN OPTION' END),
        format('REVOKE %s FROM %s', roleid::regrole, member::regrole)
    FROM pg_auth_members
    UNION ALL
    SELECT 3, 'the owner of the database ' || datname,
        format('ALTER DATABASE %I OWNER TO %s', datname, datdba::regrole), ''
    FROM pg_database
    UNION ALL
    SELECT 4, format('the privilege %s of %s on %s', privilege_type, who, datname),
        format('GRANT %s ON DATABASE %I TO %s%s',
            privilege_type, datname, who, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END),
        format('REVOKE %s ON DATABASE %I FROM %s CASCADE', privilege_type, datname, who)
    FROM pg_database, aclexplode(nullif(coalesce(datacl, acldefault('d', datdba)), '{}')),
        coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') who
    UNION ALL
    -- FROM CURRENT avoids the special quoting of lists, such as search_path.
    SELECT 4, format('the setting %s of %s', setting, subject),
        format('SELECT set_config(%L, %L, true); ALTER %s SET %I FROM CURRENT',
            setting, substr(line, length(setting) + 2), subject, setting),
        format('ALTER %s RESET %I', subject, setting)
    FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase,
        unnest(setconfig) line, split_part(line, '=', 1) setting,
        concat('ROLE ', coalesce(nullif(setrole, 0)::regrole::text, 'ALL'),
            ' IN DATABASE ' || quote_ident(datname)) subject
) part (step, name, make, remove)
ORDER BY step, name
