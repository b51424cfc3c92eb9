# Apache with mod_dav: webdav. WINCH lets it finish its requests.
change_mode: gate
systemd: {unit: apache2.service}
process:
  prepare: [[mkdir, -p, /run/apache2, /run/lock/apache2]]
  argv: [/usr/sbin/apache2, -DFOREGROUND]
  stop_signal: WINCH
  env:
    APACHE_RUN_USER: www-data
    APACHE_RUN_GROUP: www-data
    APACHE_PID_FILE: /run/apache2/apache2.pid
    APACHE_RUN_DIR: /run/apache2
    APACHE_LOCK_DIR: /run/lock/apache2
    APACHE_LOG_DIR: /var/log/apache2
version: ['{program}', -v]
config_files: [/etc/apache2/*.conf, /etc/apache2/*-enabled/*, /etc/httpd/conf*/*.conf]
