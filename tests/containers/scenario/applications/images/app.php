<?php
// The program of every project. The variables FILES, SQLITE, POSTGRES, REDIS and RABBITMQ have the locations of its stores.
//
//   PUT /STORE/ID         stores the body, and responds with "stored" once the record is durable
//   app.php read STORE    prints the records and the result of the store's integrity check, as JSON
//   app.php migrate       creates the SQLite table, for a service with AUTO_MIGRATE=no

const TIMEOUT_SEC = 5;
const SCHEMA = 'CREATE TABLE IF NOT EXISTS records (id text PRIMARY KEY, body text)';

set_error_handler(fn($level, $message) => throw new ErrorException($message));

class FilesStore {
    function __construct(private string $folder) {
        is_dir($folder) || mkdir($folder);
    }

    function write($id, $body) {
        $file = fopen("$this->folder/.$id", 'x');
        fwrite($file, $body) == strlen($body) && fsync($file) or throw new Exception("cannot write record $id");
        rename("$this->folder/.$id", "$this->folder/$id");
        fsync(fopen($this->folder, 'r')) or throw new Exception("cannot sync $this->folder");
    }

    function records() {
        foreach (glob("$this->folder/*") as $path) yield basename($path) => file_get_contents($path);
    }

    function integrity() { return 'ok'; }
}

abstract class SqlStore {
    protected PDO $db;

    function write($id, $body) { $this->db->prepare('INSERT INTO records VALUES (?, ?)')->execute([$id, $body]); }

    function records() { yield from $this->db->query('SELECT id, body FROM records')->fetchAll(PDO::FETCH_KEY_PAIR); }

    protected function value($query) { return implode("\n", $this->db->query($query)->fetchAll(PDO::FETCH_COLUMN)); }
}

class SqliteStore extends SqlStore {
    function __construct($file) {
        // The connection outlives the request, so all containers keep the WAL's shared memory mapped.
        $this->db = new PDO("sqlite:$file", options: [PDO::ATTR_PERSISTENT => true]);
        $this->db->exec('PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 100');
        if (getenv('AUTO_MIGRATE') != 'no') $this->db->exec('PRAGMA journal_mode = WAL; ' . SCHEMA);
    }

    function integrity() { return $this->value('PRAGMA journal_mode') == 'wal' ? $this->value('PRAGMA integrity_check') : 'no WAL'; }
}

class PostgresStore extends SqlStore {
    function __construct($host) {
        $this->db = new PDO("pgsql:host=$host;user=postgres;keepalives_idle=2;keepalives_interval=1;tcp_user_timeout=" . TIMEOUT_SEC * 1000,
                            options: [PDO::ATTR_TIMEOUT => TIMEOUT_SEC]);
        $this->db->exec(SCHEMA);
    }

    function integrity() {
        $this->db->exec("CREATE EXTENSION IF NOT EXISTS amcheck; SELECT bt_index_parent_check('records_pkey', true)");
        return $this->value("SELECT msg FROM verify_heapam('records')") ?: 'ok';
    }
}

class RedisStore {
    private Redis $redis;

    function __construct($host) {
        $this->redis = new Redis();
        $this->redis->connect($host, 6379, TIMEOUT_SEC, null, 0, TIMEOUT_SEC);
    }

    function write($id, $body) { $this->redis->hSet('records', $id, $body) or throw new Exception("cannot write record $id"); }

    function records() { yield from $this->redis->hGetAll('records'); }

    // Redis checks its append-only file when it starts, and exits if the file is corrupt.
    function integrity() { return $this->redis->info('persistence')['aof_last_write_status']; }
}

class RabbitmqStore {
    private AMQPChannel $channel;
    private AMQPQueue $queue;

    function __construct($host) {
        $timeouts = array_fill_keys(['connect_timeout', 'read_timeout', 'write_timeout', 'rpc_timeout'], TIMEOUT_SEC);
        $connection = new AMQPConnection(['host' => $host] + $timeouts);
        $connection->connect();
        $this->channel = new AMQPChannel($connection);
        $this->queue = new AMQPQueue($this->channel);
        $this->queue->setName('records');
        $this->queue->setFlags(AMQP_DURABLE);
        $this->queue->declareQueue();
    }

    function write($id, $body) {
        $this->channel->confirmSelect();
        $this->channel->setConfirmCallback(fn() => false, fn() => throw new Exception("the broker rejected record $id"));
        (new AMQPExchange($this->channel))->publish($body, 'records', AMQP_NOPARAM, ['delivery_mode' => 2, 'message_id' => $id]);
        $this->channel->waitForConfirm(TIMEOUT_SEC);
    }

    // The messages are not acknowledged, so they return to the queue.
    function records() {
        while ($message = $this->queue->get()) yield $message->getMessageId() => $message->getBody();
    }

    function integrity() { return 'ok'; }
}

function open_store($name) { return new ("{$name}Store")(getenv(strtoupper($name))); }

if (PHP_SAPI != 'cli') {
    [, $name, $id] = explode('/', $_SERVER['REQUEST_URI']);
    open_store($name)->write($id, file_get_contents('php://input'));
    echo 'stored';
} elseif ($argv[1] == 'migrate') {
    open_store('sqlite');
} else {
    $store = open_store($argv[2]);
    echo json_encode(['records' => (object) iterator_to_array($store->records()), 'integrity' => $store->integrity()], JSON_THROW_ON_ERROR);
}
