using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace Gossip.Hosting.Registry;

/// <summary>Keeps each entry in a row of a table. Every statement stands alone: rows are hints, and need no transaction.</summary>
internal sealed class DatabaseStore(DbDataSource source, string cluster) : IRegistryStore
{
    private readonly SqlDialect _sql = SqlDialect.Of(source);

    /// <inheritdoc />
    public string Description => $"the table {SqlDialect.Table} in {_sql.Name}";

    /// <summary>Writes first, so that an account that may not create tables works with one that was created for it.</summary>
    public async Task WriteAsync(string id, RegistryEntry entry, CancellationToken cancellationToken)
    {
        (string, object)[] values =
        [
            ("@id", id), ("@cluster", cluster), ("@format", RegistryEntry.Format), ("@name", entry.Name), ("@address", entry.EndPoint.ToString()),
            ("@machine", entry.Machine), ("@admitted", entry.IsAdmitted ? 1 : 0),
        ];
        await using DbConnection connection = await source.OpenConnectionAsync(cancellationToken);
        if (await TryAsync(connection, _sql.Write, values, cancellationToken) is null)
        {
            return;
        }

        // Creating can fail because another instance does the same. So only the second write tells whether something is wrong.
        DbException? notCreated = await TryAsync(connection, _sql.Create, [], cancellationToken);
        if (await TryAsync(connection, _sql.Write, values, cancellationToken) is { } notWritten)
        {
            throw new InvalidOperationException(
                $"Writing failed: {notWritten.Message.TrimEnd('.')}. The account needs SELECT, INSERT, UPDATE and DELETE on the table."
                + (notCreated is null ? "" : $" Creating the table failed too: {notCreated.Message.TrimEnd('.')}. If it is missing, run: {_sql.Create}"),
                notWritten);
        }
    }

    /// <inheritdoc />
    public async Task<IReadOnlyList<RegistryRow>> ReadAsync(CancellationToken cancellationToken)
    {
        await using DbConnection connection = await source.OpenConnectionAsync(cancellationToken);
        await using DbCommand command = Command(connection, _sql.Read, [("@cluster", cluster)]);
        await using DbDataReader reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<RegistryRow>();
        while (await reader.ReadAsync(cancellationToken))
        {
            // The database may ignore case when it compares names; nodes do not.
            if (Text(1) == cluster)
            {
                rows.Add(new RegistryRow(Text(0) ?? "", Number(7) ?? 0, RegistryEntry.From(Number(2), Text(3), Text(4), Text(5), Number(6))));
            }
        }

        return rows;

        string? Text(int column) => reader.GetValue(column) as string;

        long? Number(int column) => reader.GetValue(column) switch { long number => number, int number => number, _ => null };
    }

    /// <inheritdoc />
    public async Task RemoveAsync(string id, CancellationToken cancellationToken)
    {
        await using DbConnection connection = await source.OpenConnectionAsync(cancellationToken);
        await using DbCommand command = Command(connection, SqlDialect.Remove, [("@id", id)]);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <returns>Why the database refused the statement, or <see langword="null"/> if it ran. A broken connection throws.</returns>
    private static async Task<DbException?> TryAsync(DbConnection connection, string text, (string, object)[] values, CancellationToken cancellationToken)
    {
        await using DbCommand command = Command(connection, text, values);
        try
        {
            await command.ExecuteNonQueryAsync(cancellationToken);
            return null;
        }
        catch (DbException exception) when (connection.State == ConnectionState.Open)
        {
            return exception;
        }
    }

    [SuppressMessage("Security", "CA2100", Justification = "The text is a statement of SqlDialect, which contains no value.")]
    private static DbCommand Command(DbConnection connection, string text, (string Name, object Value)[] values)
    {
        DbCommand command = connection.CreateCommand();
        command.CommandText = text;
        command.CommandTimeout = (int)RegistryCalls.Limit.TotalSeconds;
        foreach ((string name, object value) in values)
        {
            DbParameter parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value);
            command.Parameters.Add(parameter);
        }

        return command;
    }
}
