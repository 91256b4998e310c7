-- Lists the parts of a database's schema, in the order in which they can be created.
-- The type `part` in appdata_schema.go explains the columns.
--
-- It runs on PostgreSQL 10 and later, so it reads newer columns of the catalogs through to_jsonb.
-- The ids below 16384 belong to built-in objects.
WITH owned (class, id, owner, acl, acl_kind, noun) AS (
    SELECT tableoid, oid, nspowner, nspacl, 'n', 'SCHEMA'
    FROM pg_namespace WHERE oid >= 16384 OR nspname = 'public'
    UNION ALL
    SELECT tableoid, oid, relowner, relacl, CASE relkind WHEN 'S' THEN 's' ELSE 'r' END, 'TABLE'
    FROM pg_class WHERE oid >= 16384 AND relkind NOT IN ('i', 'I')
    UNION ALL
    SELECT tableoid, oid, typowner, typacl, 'T', 'TYPE' FROM pg_type WHERE oid >= 16384
    UNION ALL
    SELECT tableoid, oid, proowner, proacl, 'f',
        CASE to_jsonb(p) ->> 'prokind' WHEN 'p' THEN 'PROCEDURE' ELSE 'FUNCTION' END
    FROM pg_proc p WHERE oid >= 16384
    UNION ALL
    SELECT 'pg_largeobject'::regclass, oid, lomowner, lomacl, 'L', 'LARGE OBJECT'
    FROM pg_largeobject_metadata
),

-- The objects that come and go with another one.
implied (class, id) AS (
    SELECT classid, objid FROM pg_depend
    WHERE objid >= 16384 AND objsubid = 0 AND (
        deptype = 'e'
        OR deptype = 'i' AND objid NOT IN (SELECT seqrelid FROM pg_sequence)
        OR deptype IN ('P', 'I') AND classid = 'pg_trigger'::regclass)
    UNION ALL
    SELECT tableoid, oid FROM pg_constraint
    WHERE oid >= 16384 AND (contype = 'n' OR contype = 'f' AND NOT conislocal)
    UNION ALL
    SELECT tableoid, oid FROM pg_class WHERE relnamespace = 'pg_toast'::regnamespace
),

object AS (
    SELECT class, id, type, identity
    FROM (
        SELECT class, id FROM owned
        UNION SELECT classid, objid FROM pg_depend WHERE objid >= 16384
        UNION SELECT tableoid, oid FROM pg_extension WHERE oid >= 16384
        UNION SELECT tableoid, oid FROM pg_publication
        UNION SELECT tableoid, oid FROM pg_default_acl
        EXCEPT SELECT class, id FROM implied
    ) found, pg_identify_object(class, id, 0)
    WHERE identity !~ '\mpg_(toast_)?temp(_\d+)?\M'
),

relation AS (
    SELECT o.*, c.*, ' WITH (' || array_to_string(reloptions, ', ') || ')' AS options,
        CASE relpersistence WHEN 'u' THEN 'UNLOGGED' END AS unlogged
    FROM object o JOIN pg_class c ON (class, id) = (c.tableoid, c.oid)
),

columns (relid, list) AS (
    SELECT attrelid, string_agg(concat_ws(' ',
        quote_ident(attname),
        format_type(atttypid, atttypmod),
        CASE WHEN attcollation <> typcollation THEN
            'COLLATE ' || (pg_identify_object('pg_collation'::regclass, attcollation, 0)).identity
        END,
        CASE WHEN atthasdef THEN
            'GENERATED ALWAYS AS (' || pg_get_expr(adbin, adrelid) || ') ' ||
            CASE to_jsonb(a) ->> 'attgenerated' WHEN 's' THEN 'STORED' WHEN 'v' THEN 'VIRTUAL' END
        END,
        (SELECT format('CONSTRAINT %I', conname) FROM pg_constraint -- since version 18
        WHERE conrelid = attrelid AND contype = 'n' AND conkey = ARRAY[attnum]),
        CASE WHEN attnotnull THEN 'NOT NULL' END), ', ' ORDER BY attnum)
    FROM pg_attribute a
    JOIN pg_type t ON t.oid = atttypid
    LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
    WHERE attrelid >= 16384 AND attnum > 0 AND NOT attisdropped
    GROUP BY attrelid
),

sequence AS (
    SELECT class, id, identity, unlogged, seqtypid, attrelid::regclass, attname, attidentity,
        deptype,
        format('INCREMENT %s MINVALUE %s MAXVALUE %s START %s CACHE %s %s CYCLE', seqincrement,
            seqmin, seqmax, seqstart, seqcache, CASE WHEN NOT seqcycle THEN 'NO' END) AS options
    FROM relation
    JOIN pg_sequence ON seqrelid = id
    LEFT JOIN pg_depend ON (classid, objid) = (class, id) AND refobjsubid > 0
    LEFT JOIN pg_attribute ON (attrelid, attnum) = (refobjid, refobjsubid)
),

-- `remove` is null if a plain DROP does it. An object without a definition can only be dropped.
definition (class, id, step, make, remove) AS (
    SELECT class, id, 1, 'CREATE SCHEMA ' || identity, NULL FROM object WHERE type = 'schema'
    UNION ALL
    SELECT tableoid, oid, 1, format('CREATE EXTENSION %I SCHEMA %s VERSION %L',
        extname, extnamespace::regnamespace, extversion), NULL
    FROM pg_extension
    UNION ALL
    SELECT class, id, 1, format('SELECT lo_create(%s)', id), format('SELECT lo_unlink(%s)', id)
    FROM object WHERE type = 'large object'
    UNION ALL
    SELECT class, id, 2, CASE typtype
        WHEN 'e' THEN format('CREATE TYPE %s AS ENUM (%s)', identity, (
            SELECT string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder)
            FROM pg_enum WHERE enumtypid = id))
        WHEN 'c' THEN format('CREATE TYPE %s AS (%s)', identity, list)
        WHEN 'd' THEN concat_ws(' ', 'CREATE DOMAIN', identity, format_type(typbasetype, typtypmod),
            'COLLATE ' ||
                (pg_identify_object('pg_collation'::regclass, nullif(typcollation, 0), 0)).identity,
            'DEFAULT ' || typdefault, CASE WHEN typnotnull THEN 'NOT NULL' END)
        END, NULL
    FROM object
    JOIN pg_type t ON (class, id) = (t.tableoid, t.oid)
    LEFT JOIN columns ON relid = typrelid
    UNION ALL
    SELECT class, id, 2, pg_get_functiondef(id), NULL
    FROM object WHERE type IN ('function', 'procedure')
    UNION ALL
    SELECT class, id, 2, format('CREATE %s TABLE %s (%s)%s%s',
        unlogged, identity, list, ' PARTITION BY ' || pg_get_partkeydef(id), options), NULL
    FROM relation LEFT JOIN columns ON relid = id WHERE relkind IN ('r', 'p')
    UNION ALL
    SELECT class, id, 2,
        format('CREATE %s SEQUENCE %s AS %s %s', unlogged, identity, seqtypid::regtype, options),
        NULL
    FROM sequence WHERE deptype IS DISTINCT FROM 'i'
    UNION ALL
    SELECT class, id, 3,
        format('ALTER TABLE %s ALTER %I ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s %s)',
            attrelid, attname, CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END,
            identity, options),
        format('ALTER TABLE %s ALTER %I DROP IDENTITY', attrelid, attname)
    FROM sequence WHERE deptype = 'i'
    UNION ALL
    SELECT d.tableoid, d.oid, 3,
        format('ALTER TABLE ONLY %s ALTER %I SET DEFAULT %s',
            identity, attname, pg_get_expr(adbin, adrelid)),
        format('ALTER TABLE ONLY %s ALTER %I DROP DEFAULT', identity, attname)
    FROM relation
    JOIN pg_attrdef d ON adrelid = id
    JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
    UNION ALL
    SELECT class, id, 3, format('CREATE %s %s%s AS %s %s', type, identity, options,
        rtrim(pg_get_viewdef(id), ';'), CASE relkind WHEN 'm' THEN 'WITH NO DATA' END), NULL
    FROM relation WHERE relkind IN ('v', 'm')
    UNION ALL
    -- A partitioned table comes after its partitions, so that it adopts their indexes.
    SELECT class, id, CASE relkind WHEN 'i' THEN 4 ELSE 5 END,
        replace(pg_get_indexdef(id), ' ON ONLY ', ' ON '), NULL
    FROM relation WHERE relkind IN ('i', 'I')
    UNION ALL
    SELECT class, id,
        CASE WHEN contype = 'f' THEN 7 WHEN conislocal THEN 5 ELSE 4 END,
        format('ALTER %s ADD CONSTRAINT %I %s', subject, conname, pg_get_constraintdef(id)),
        format('ALTER %s DROP CONSTRAINT %I CASCADE', subject, conname)
    FROM object JOIN pg_constraint c ON (class, id) = (c.tableoid, c.oid),
        coalesce('TABLE ' || nullif(conrelid, 0)::regclass, 'DOMAIN ' || contypid::regtype) subject
    UNION ALL
    SELECT class, id, 7, format('%s; ALTER TABLE %s %s TRIGGER %I',
        pg_get_triggerdef(id), tgrelid::regclass,
        CASE tgenabled WHEN 'O' THEN 'ENABLE' WHEN 'D' THEN 'DISABLE'
            WHEN 'A' THEN 'ENABLE ALWAYS' ELSE 'ENABLE REPLICA' END, tgname), NULL
    FROM object JOIN pg_trigger t ON (class, id) = (t.tableoid, t.oid)
    UNION ALL
    SELECT class, id, 7, pg_get_ruledef(id), NULL FROM object WHERE type = 'rule'
    UNION ALL
    SELECT class, id, 7, pg_get_statisticsobjdef(id), 'DROP STATISTICS ' || identity
    FROM object WHERE type = 'statistics object'
    UNION ALL
    SELECT class, id, 7, concat_ws(' ', 'CREATE POLICY', identity,
        CASE WHEN NOT polpermissive THEN 'AS RESTRICTIVE' END,
        'FOR ' || CASE polcmd WHEN 'r' THEN 'SELECT' WHEN 'a' THEN 'INSERT'
            WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' END,
        'TO ' || array_to_string(nullif(polroles, '{0}')::regrole[], ', '),
        'USING (' || pg_get_expr(polqual, polrelid) || ')',
        'WITH CHECK (' || pg_get_expr(polwithcheck, polrelid) || ')'), NULL
    FROM object JOIN pg_policy p ON (class, id) = (p.tableoid, p.oid)
    UNION ALL
    SELECT r.tableoid, r.oid, 7,
        CASE WHEN coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NULL THEN
            format('ALTER PUBLICATION %I ADD TABLE ONLY %s', pubname, prrelid::regclass)
        END,
        format('ALTER PUBLICATION %I DROP TABLE ONLY %s', pubname, prrelid::regclass)
    FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid
),

-- The objects that would act on the saved rows of a table when these are inserted again.
obstacle (class, id, relid) AS (
    SELECT tableoid, oid, tgrelid FROM pg_trigger WHERE tgenabled IN ('A', 'R')
    UNION ALL
    SELECT tableoid, oid, conrelid FROM pg_constraint
    WHERE contype = 'c' AND NOT convalidated AND coninhcount = 0
),

access (id, prefix, column_list, subject, acl) AS (
    SELECT id, '', '', noun || ' ' || identity, coalesce(acl, acldefault(acl_kind::"char", owner))
    FROM object JOIN owned USING (class, id)
    UNION ALL
    SELECT id, '', format(' (%I)', attname), identity, attacl
    FROM relation JOIN pg_attribute ON attrelid = id WHERE attacl IS NOT NULL AND NOT attisdropped
    UNION ALL
    SELECT oid,
        format('ALTER DEFAULT PRIVILEGES FOR ROLE %s%s ',
            defaclrole::regrole, ' IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace), '',
        CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'T' THEN 'TYPES'
            WHEN 'f' THEN 'FUNCTIONS' WHEN 'n' THEN 'SCHEMAS' ELSE 'LARGE OBJECTS' END, defaclacl
    FROM pg_default_acl
),

privilege AS (
    SELECT id, prefix, subject, is_grantable,
        coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') AS grantee,
        string_agg(DISTINCT privilege_type || column_list, ', ') AS list
    FROM access, aclexplode(nullif(acl, '{}'))
    GROUP BY 1, 2, 3, 4, 5
),

-- `remove` is empty if the saved value of the property replaces the present one.
property (id, step, make, remove) AS (
    SELECT id, 4, 'REFRESH MATERIALIZED VIEW ' || identity,
        format('REFRESH MATERIALIZED VIEW %s WITH NO DATA', identity)
    FROM relation WHERE relkind = 'm' AND relispopulated
    UNION ALL
    SELECT id, 6, format('ALTER TABLE %s ATTACH PARTITION %s %s',
            inhparent::regclass, identity, pg_get_expr(relpartbound, id)),
        format('ALTER TABLE %s DETACH PARTITION %s', inhparent::regclass, identity)
    FROM relation JOIN pg_inherits ON inhrelid = id WHERE relpartbound IS NOT NULL
    UNION ALL
    SELECT id, 6, format('ALTER TABLE %s INHERIT %s', identity, inhparent::regclass),
        format('ALTER TABLE %s NO INHERIT %s', identity, inhparent::regclass)
    FROM relation JOIN pg_inherits ON inhrelid = id WHERE NOT relispartition
    UNION ALL
    SELECT id, 8, format('ALTER %s %s OWNER TO %s', noun, identity, owner::regrole), ''
    FROM object JOIN owned USING (class, id)
    UNION ALL
    SELECT id, 9, format('ALTER SEQUENCE %s OWNED BY %s.%I', identity, attrelid, attname),
        format('ALTER SEQUENCE %s OWNED BY NONE', identity)
    FROM sequence WHERE deptype = 'a'
    UNION ALL
    SELECT id, 9, format('ALTER TABLE %s %s', identity, make),
        format('ALTER TABLE %s %s', identity, remove)
    FROM relation, LATERAL (
        SELECT 'ENABLE ROW LEVEL SECURITY', 'DISABLE ROW LEVEL SECURITY' WHERE relrowsecurity
        UNION ALL
        SELECT 'FORCE ROW LEVEL SECURITY', 'NO FORCE ROW LEVEL SECURITY' WHERE relforcerowsecurity
        UNION ALL
        SELECT 'REPLICA IDENTITY ' || CASE relreplident WHEN 'f' THEN 'FULL' ELSE coalesce((
            SELECT format('USING INDEX %I', i.relname)
            FROM pg_index JOIN pg_class i ON i.oid = indexrelid
            WHERE indrelid = id AND indisreplident), 'NOTHING') END, 'REPLICA IDENTITY DEFAULT'
        WHERE relreplident <> 'd'
    ) setting (make, remove)
    WHERE relkind IN ('r', 'p')
    UNION ALL
    SELECT id, 9, format('%sGRANT %s ON %s TO %s%s',
            prefix, list, subject, grantee, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END),
        format('%sREVOKE %s ON %s FROM %s CASCADE', prefix, list, subject, grantee)
    FROM privilege
    UNION ALL
    SELECT id, 9, format('COMMENT ON %s %s IS %L', noun, subject.identity, description),
        format('COMMENT ON %s %s IS NULL', noun, subject.identity)
    FROM object JOIN pg_description ON (classoid, objoid) = (class, id),
        pg_identify_object(class, id, objsubid) subject,
        coalesce(substring(subject.type FROM 'column|constraint|statistics'), subject.type) noun
)

SELECT name, make, remove, step >= 4, obstructs
FROM (
    SELECT id, step, type || ' ' || identity, coalesce(make, ''),
        coalesce(remove, format('DROP %s %s CASCADE', type, identity)),
        coalesce(relid::regclass::text, '')
    FROM object LEFT JOIN definition USING (class, id) LEFT JOIN obstacle USING (class, id)
    UNION ALL
    SELECT id, step, make, make, remove, '' FROM property
) part (id, known_step, name, make, remove, obstructs), coalesce(known_step, 2) step
ORDER BY step, id, name
